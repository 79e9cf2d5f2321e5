{{- include "chronik.readValues" . -}}
{{- with (.Values.certManager).issuerRef }}
{{- $hosts := include "chronik.hosts" $ | fromJsonArray }}
{{- $ips := list }}
{{- range ($.Values.external).addresses }}
{{- $host := regexReplaceAll ":[0-9]+$" . "" | trimAll "[]" }}
{{- if regexMatch "^[0-9.]+$|:" $host }}{{ $ips = append $ips $host }}{{ else }}{{ $hosts = append $hosts $host }}{{ end }}
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "chronik.name" $ }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
spec:
  secretName: {{ include "chronik.tlsSecret" $ | quote }}
  issuerRef: {{ toJson . }}
  commonName: {{ first $hosts }}
  dnsNames: {{ uniq $hosts | toJson }}
  ipAddresses: {{ uniq $ips | toJson }}
{{- end }}
