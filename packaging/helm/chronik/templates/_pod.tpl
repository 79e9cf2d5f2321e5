{{/* A broker's pod, with its variables, init containers and volumes. */}}

{{- define "chronik.pod" -}}
{{- if eq (toJson (.Values.rollout).maxWaitSeconds) "0" }}{{ fail "rollout.maxWaitSeconds must be at least 1, not 0" }}{{ end }}
{{- $maxWait := (.Values.rollout).maxWaitSeconds | default 3600 -}}
metadata:
  labels: {{- include "chronik.labels" . | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations: {{ .Values.podAnnotations | default dict | toJson }}
spec:
  {{- with include "chronik.serviceAccount" . }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ add $maxWait 90 }}
  {{- $security := .Values.podSecurityContext | default dict }}
  {{- if hasKey $security "fsGroup" }}
    {{- /* By default, the kubelet visits every file of the volumes before each start. */}}
    {{- $security = merge (dict) $security (dict "fsGroupChangePolicy" "OnRootMismatch") }}
  {{- end }}
  securityContext: {{- toYaml $security | nindent 4 }}
  imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 4 }}
  nodeSelector: {{- toYaml .Values.nodeSelector | nindent 4 }}
  tolerations: {{- toYaml .Values.tolerations | nindent 4 }}
  affinity:
    podAntiAffinity:
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "chronik.selector" . | fromYaml)) }}
      {{- if eq .Values.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution: {{ list $term | toJson }}
      {{- else if eq .Values.antiAffinity "preferred" }}
      preferredDuringSchedulingIgnoredDuringExecution: {{ list (dict "weight" 100 "podAffinityTerm" $term) | toJson }}
      {{- else }}
      {{- fail (printf "antiAffinity is required or preferred, not %v" .Values.antiAffinity) }}
      {{- end }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  {{- if .Values.topologySpreadConstraints }}
  topologySpreadConstraints: {{- toYaml .Values.topologySpreadConstraints | nindent 4 }}
  {{- else if .Values.rackLabel }}
  topologySpreadConstraints:
    - topologyKey: {{ quote .Values.rackLabel }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {{ toJson $term.labelSelector }}
  {{- end }}
  {{- with include "chronik.initContainers" . | trim }}
  initContainers: {{- nindent 4 . }}
  {{- end }}
  containers:
    - name: chronik
      {{- include "chronik.image" . | nindent 6 }}
      command: {{ concat (list "/bin/sh" "/etc/chronik/start.sh") (.Values.extraArgs | default list | toStrings) | toJson }}
      env: {{- include "chronik.env" . | nindent 8 }}
      envFrom: {{ .Values.envFrom | default list | toJson }}
      ports:
        - {name: kafka-tls, containerPort: 9093}
        {{- if .Values.security.plaintext }}
        - {name: kafka, containerPort: 9092}
        {{- end }}
        {{- if (.Values.external).addresses }}
        - {name: external, containerPort: 9094}
        {{- end }}
        - {name: rpc, containerPort: 19092}
        - {name: http, containerPort: 9644}
      # /livez succeeds during a recovery of any length, so no startup probe is needed.
      livenessProbe:
        httpGet: {path: /livez, port: http, scheme: {{ empty (.Values.http).tls | ternary "HTTP" "HTTPS" }}}
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: http, scheme: {{ empty (.Values.http).tls | ternary "HTTP" "HTTPS" }}}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- if ge (int .Values.replicas) 3 }}
      # A restarted node is ready before its replicas are in sync, and another may fail during the rollout.
      lifecycle:
        preStop:
          exec:
            command: [timeout, {{ quote $maxWait }}, /bin/sh, /etc/chronik/stop.sh, "90"]
      {{- end }}
      {{- include "chronik.confined" . | nindent 6 }}
      volumeMounts: {{- include "chronik.mounts" . | nindent 8 }}
  volumes: {{- include "chronik.volumes" . | nindent 4 }}
{{- end -}}

{{- define "chronik.env" -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- {name: POD_DOMAIN, value: {{ include "chronik.domain" . | quote }}}
- {name: POD_ANY_ADDRESS, value: {{ include "chronik.anyAddress" . | quote }}}
{{- if .Values.security.plaintext }}
- {name: POD_PLAINTEXT, value: "true"}
{{- end }}
{{- with (.Values.external).addresses }}
- {name: POD_EXTERNAL_ADDRESSES, value: {{ join "," . | quote }}}
{{- end }}
{{- if (.Values.restore).enabled }}
- name: POD_RESTORE_FLAGS
  value: --restore{{ with .Values.restore.from }}-from={{ . }}{{ end }}{{ if .Values.restore.skipDamaged }} --restore-skip-damaged{{ end }}
{{- end }}
{{- if (.Values.http).tls }}
- {name: CHRONIK_PLUGINS_METRICS_EXPORTER_TLS_CERT_FILE, value: /etc/chronik-tls/tls.crt}
- {name: CHRONIK_PLUGINS_METRICS_EXPORTER_TLS_KEY_FILE, value: /etc/chronik-tls/tls.key}
{{- end }}
- {name: CHRONIK_PLUGINS_METRICS_EXPORTER_PASSWORD_FILE, value: /etc/chronik-http/password}
- name: CHRONIK_PLUGINS_METRICS_EXPORTER_USERNAME
  valueFrom: {secretKeyRef: {name: {{ include "chronik.httpSecret" . | quote }}, key: username}}
{{- with (.Values.chronikctl).passwordSecret }}
- {name: CHRONIKCTL_PROFILE, value: pod}
- name: CHRONIKCTL_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ quote . }}, key: password}}
{{- end }}
{{- if (.Values.apply).file }}
- {name: POD_FIRST_USER, value: {{ (.Values.chronikctl).user | default "admin" | quote }}}
{{- end }}
{{- with .Values.env }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end -}}

{{- define "chronik.initContainers" -}}
{{- with .Values.rackLabel }}
- name: rack
  {{- include "chronik.image" $ | nindent 2 }}
  command: [/bin/sh, /etc/chronik/rack.sh]
  env:
    - {name: RACK_LABEL, value: {{ quote . }}}
    - name: NODE_NAME
      valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
  {{- include "chronik.confined" $ | nindent 2 }}
  volumeMounts:
    - {name: config, mountPath: /etc/chronik, readOnly: true}
    - {name: chronik-account, mountPath: /etc/chronik-account, readOnly: true}
    - {name: chronik-rack, mountPath: /etc/chronik-rack}
{{- end }}
{{- range $number, $plugin := .Values.plugins }}
- name: plugin-{{ $number }}
  image: {{ required "each of plugins needs an image" $plugin.image | quote }}
  command: [install, -m, "0555", {{ required "each of plugins needs a path" $plugin.path | quote }}, /chronik-plugins/]
  {{- include "chronik.confined" $ | nindent 2 }}
  volumeMounts:
    - {name: chronik-plugins, mountPath: /chronik-plugins}
{{- end }}
{{- with .Values.initContainers }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end -}}

{{- define "chronik.mounts" -}}
- {name: config, mountPath: /etc/chronik, readOnly: true}
- {name: tls, mountPath: /etc/chronik-tls, readOnly: true}
- {name: cluster, mountPath: /etc/chronik-cluster, readOnly: true}
- {name: data, mountPath: /var/lib/chronik}
{{- range include "chronik.claims" . | fromJsonArray | rest }}
- {name: {{ .name }}, mountPath: /var/lib/chronik-{{ .name }}}
{{- end }}
{{- if (.Values.external).addresses }}
- {name: chronik-external-tls, mountPath: /etc/chronik-external-tls, readOnly: true}
{{- end }}
- {name: chronik-http, mountPath: /etc/chronik-http, readOnly: true}
{{- if .Values.rackLabel }}
- {name: chronik-rack, mountPath: /etc/chronik-rack, readOnly: true}
{{- end }}
{{- /* Single files, because the broker loads nothing from a directory that others can write to, such as an emptyDir. */}}
{{- range .Values.plugins }}
- {name: chronik-plugins, subPath: {{ base .path }}, mountPath: /usr/lib/chronik/plugins/{{ base .path }}, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end -}}

{{- define "chronik.volumes" -}}
- name: config
  configMap: {name: {{ include "chronik.configMap" . }}}
- name: tls
  secret: {secretName: {{ include "chronik.tlsSecret" . | quote }}}
- name: cluster
  secret: {secretName: {{ .Values.security.clusterSecret | default (printf "%s-cluster" (include "chronik.name" .)) | quote }}}
{{- if (.Values.external).addresses }}
- name: chronik-external-tls
  secret: {secretName: {{ .Values.external.tlsSecret | default (include "chronik.tlsSecret" .) | quote }}}
{{- end }}
- name: chronik-http
  secret: {secretName: {{ include "chronik.httpSecret" . | quote }}}
{{- if .Values.rackLabel }}
- {name: chronik-rack, emptyDir: {}}
- name: chronik-account
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 600}
      - configMap: {name: kube-root-ca.crt}
{{- end }}
{{- if .Values.plugins }}
- {name: chronik-plugins, emptyDir: {}}
{{- end }}
{{- with .Values.extraVolumes }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end -}}
