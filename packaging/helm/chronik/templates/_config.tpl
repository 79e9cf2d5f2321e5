{{/* Takes (list ROOT REPLICAS). The files of /etc/chronik. */}}
{{- define "chronik.files" -}}
{{- $replicas := last . }}
{{- with first . -}}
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

  [plugins.transport]
  tls = {{ quote .Values.security.nodeTls }}
  {{- if ne .Values.security.nodeTls "off" }}
  secret_file = "/etc/chronik-cluster/secret"
  {{- end }}

  [cluster]
  enabled = true
  replication_factor = {{ min 3 $replicas }}
  min_insync_replicas = {{ min 2 $replicas }}

  [cluster.discovery]
  mode = "dns"
  dns_service = "_rpc._tcp.{{ include "chronik.domain" . }}"
  founders = {{ ternary $replicas 0 (and (not (empty .Values.allowFounding)) (not (.Values.restore).enabled)) }}
  {{- range include "chronik.claims" . | fromJsonArray | rest }}

  [stores.{{ trimPrefix "store-" .name }}]
  directory = "/var/lib/chronik-{{ .name }}"
  class = {{ .class | default "default" | quote }}
  {{- with .config }}{{ nindent 2 . }}{{ end }}
  {{- end }}
replicas: {{ quote $replicas }}
extra.toml: {{ .Values.config | default "" | quote }}
{{- (.Files.Glob "files/*.sh").AsConfig | nindent 0 }}
{{- if (.Values.chronikctl).passwordSecret }}
pod.properties: |
  security.protocol=sasl_ssl
  ssl.ca.location=/etc/chronik-tls/ca.crt
  sasl.mechanism=SCRAM-SHA-512
  sasl.username={{ .Values.chronikctl.user | default "admin" }}
{{- end }}
{{- end }}
{{- end -}}

{{/*
Other files get another ConfigMap, so that they reach a pod only with the rollout. The name leaves out the number of nodes and of
founders, which change without a restart.
*/}}
{{- define "chronik.configMap" -}}
{{ include "chronik.name" . }}-{{ include "chronik.files" (list . 0) | sha256sum | trunc 10 }}
{{- end -}}
