{{- include "chronik.readValues" . -}}
{{- /*
`helm rollback` renders nothing, and would delete a ConfigMap that pods still mount. So an upgrade marks those in use as kept.
Helm never deletes a marked one: a later upgrade removes the mark, and the one after it the ConfigMap.
*/ -}}
{{- $current := include "chronik.configMap" . }}
{{- $earlier := include "chronik.earlierConfigMaps" . | fromJson }}
{{- $kept := list }}
{{- range $name, $found := $earlier }}{{ if $found.mounted }}{{ $kept = append $kept $name }}{{ end }}{{ end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $current }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations:
    # Makes Argo CD delete a replaced ConfigMap only after the rollout.
    argocd.argoproj.io/sync-options: PruneLast=true
    {{- if .Release.IsUpgrade }}
    helm.sh/resource-policy: keep
    chronik/earlier: {{ join " " $kept | quote }}
    {{- end }}
data: {{- include "chronik.files" (list . .Values.replicas) | nindent 2 }}

{{- range $name, $found := $earlier }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
  {{- if $found.mounted }}
  annotations: {helm.sh/resource-policy: keep}
  {{- end }}
data: {{ toJson $found.data }}
{{- end }}

{{- /* An uninstall spares the marked ConfigMaps, too. A hook of the same name replaces each, and is then deleted. */}}
{{- range ternary (append $kept $current) (list) .Release.IsUpgrade }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
