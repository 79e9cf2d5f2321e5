{{- include "chronik.readValues" . -}}
{{- /*
The Secrets that the values do not name. An upgrade keeps their content. One that the release has made stays in it even when the
values name a Secret: that may be the same one, and the pods mount it until the rollout reaches them.
*/ -}}
{{- $name := include "chronik.name" . }}
{{- $cluster := lookup "v1" "Secret" .Release.Namespace (printf "%s-cluster" $name) }}
{{- $tls := lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
{{- $http := lookup "v1" "Secret" .Release.Namespace (printf "%s-http" $name) }}
{{- $keep := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false" }}
{{- if or (not .Values.security.clusterSecret) (include "chronik.owns" (list . $cluster)) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-cluster
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations: {{ toJson $keep }}
data:
  {{- with $cluster }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  secret: {{ randAlphaNum 44 | b64enc }}
  {{- end }}
{{- end }}
{{- if or (not (or .Values.security.tlsSecret (.Values.certManager).issuerRef)) (include "chronik.owns" (list . $tls)) }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-tls
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations: {{ toJson $keep }}
data:
  {{- with $tls }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  {{- $authority := genCA (printf "%s-ca" $name) 3650 }}
  {{- $certificate := genSignedCert $name (list "127.0.0.1") (include "chronik.hosts" . | fromJsonArray) 3650 $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
{{- if or (not (.Values.http).authSecret) (include "chronik.owns" (list . $http)) }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/basic-auth
metadata:
  name: {{ $name }}-http
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations: {{ toJson $keep }}
data:
  {{- with $http }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  username: {{ b64enc "chronik" }}
  password: {{ randAlphaNum 32 | b64enc }}
  {{- end }}
{{- end }}
