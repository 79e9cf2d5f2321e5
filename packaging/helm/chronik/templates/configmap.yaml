apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "chronik.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
data:
  chronik.toml: |
    [broker]
    data_dir = "/var/lib/chronik"
    rpc_listen = "0.0.0.0:19092"
    http_listen = "0.0.0.0:9644"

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
    founders = {{ ternary .Values.replicas 0 .Values.allowFounding }}
  extra.toml: {{ .Values.config | quote }}
