{{- include "chronik.readValues" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "chronik.configMap" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations:
    # Makes Argo CD delete a replaced ConfigMap only after the rollout.
    argocd.argoproj.io/sync-options: PruneLast=true
    {{- with include "chronik.unknownValues" . }}
    chronik/warning: {{ printf "unknown values: %s" . | quote }}
    {{- end }}
    {{- with include "chronik.tagWarning" . }}
    chronik/tag-warning: {{ quote . }}
    {{- end }}
data: {{- include "chronik.files" (list . .Values.replicas) | nindent 2 }}

{{- /* Earlier ConfigMaps stay in the release, unchanged, while a pod mounts them. */}}
{{- $mounted := dict }}
{{- range include "chronik.livePods" . | fromJson }}{{ $_ := set $mounted .configMap true }}{{ end }}
{{- range omit $mounted "" (include "chronik.configMap" .) | keys | sortAlpha }}
{{- $earlier := lookup "v1" "ConfigMap" $.Release.Namespace . }}
{{- if include "chronik.owns" (list $ $earlier) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
data: {{ toJson $earlier.data }}
{{- end }}
{{- end }}
