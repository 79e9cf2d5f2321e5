{{/* At most 52 characters, because Kubernetes appends a hash to a StatefulSet's name for a label. */}}
{{- define "chronik.name" -}}
{{- ternary .Release.Name (printf "%s-chronik" .Release.Name) (contains "chronik" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{/* The domain of the pods' names. */}}
{{- define "chronik.domain" -}}
{{ include "chronik.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "chronik.selector" -}}
app.kubernetes.io/name: chronik
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "chronik.labels" -}}
{{ include "chronik.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}
