{{- include "chronik.readValues" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "chronik.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  {{- with include "chronik.unknownValues" . }}
  annotations:
    chronik/warning: {{ printf "unknown values: %s" . | quote }}
  {{- end }}
data:
  chronik.toml: |
    [broker]
    data_dir = "/var/lib/chronik"
    rpc_listen = "{{ include "chronik.anyAddress" . }}:19092"
    http_listen = "{{ include "chronik.anyAddress" . }}:9644"

    [security]
    authorization = {{ .Values.security.authorization }}
    {{- if .Values.security.authorization }}
    super_users = {{ toJson .Values.security.superUsers }}
    {{- end }}
    {{- if ne .Values.security.nodeTls "off" }}

    [plugins.transport]
    tls = {{ quote .Values.security.nodeTls }}
    secret_file = "/etc/chronik-cluster/secret"
    {{- end }}

    [cluster]
    enabled = true
    replication_factor = {{ min 3 .Values.replicas }}
    min_insync_replicas = {{ min 2 .Values.replicas }}

    [cluster.discovery]
    mode = "dns"
    dns_service = "_rpc._tcp.{{ include "chronik.domain" . }}"
    founders = {{ ternary .Values.replicas 0 (and (not (empty .Values.allowFounding)) (not (.Values.restore).enabled)) }}
  extra.toml: {{ .Values.config | quote }}
  {{- (.Files.Glob "files/*.sh").AsConfig | nindent 2 }}
  {{- if (.Values.chronikctl).passwordSecret }}
  pod.properties: |
    security.protocol=sasl_ssl
    ssl.ca.location=/etc/chronik-tls/ca.crt
    sasl.mechanism=SCRAM-SHA-512
    sasl.username={{ .Values.chronikctl.user | default "admin" }}
  {{- end }}
