{{- include "chronik.readValues" . -}}
{{- /* The Secrets that the values do not name. An upgrade keeps their content. */ -}}
{{- $name := include "chronik.name" . }}
{{- if not .Values.security.clusterSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-cluster
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
data:
  {{- with lookup "v1" "Secret" .Release.Namespace (printf "%s-cluster" $name) }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  secret: {{ randAlphaNum 44 | b64enc }}
  {{- end }}
{{- end }}
{{- if not (or .Values.security.tlsSecret (.Values.certManager).issuerRef) }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-tls
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
data:
  {{- with lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- $authority := genCA (printf "%s-ca" $name) 3650 }}
  {{- $certificate := genSignedCert $name (list "127.0.0.1") (include "chronik.hosts" . | fromJsonArray) 3650 $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
