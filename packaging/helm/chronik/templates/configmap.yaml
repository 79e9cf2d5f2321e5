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
    listen = "0.0.0.0:9092"
    rpc_listen = "0.0.0.0:19092"
    http_listen = "0.0.0.0:9644"

    [cluster]
    enabled = true
    replication_factor = {{ min 3 .Values.replicas }}
    min_insync_replicas = {{ min 2 .Values.replicas }}

    [cluster.discovery]
    mode = "dns"
    dns_service = "_rpc._tcp.{{ include "chronik.domain" . }}"
    founders = {{ ternary .Values.replicas 0 .Values.allowFounding }}
  extra.toml: {{ .Values.config | quote }}
