{{/* The variables, init containers and volumes of a broker's pod. */}}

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
{{- with (.Values.http).authSecret }}
- {name: CHRONIK_PLUGINS_METRICS_EXPORTER_PASSWORD_FILE, value: /etc/chronik-http/password}
- name: CHRONIK_PLUGINS_METRICS_EXPORTER_USERNAME
  valueFrom: {secretKeyRef: {name: {{ quote . }}, key: username}}
{{- end }}
{{- with (.Values.chronikctl).passwordSecret }}
- {name: CHRONIKCTL_PROFILE, value: pod}
- name: CHRONIKCTL_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ quote . }}, key: password}}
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
{{- if (.Values.external).addresses }}
- {name: chronik-external-tls, mountPath: /etc/chronik-external-tls, readOnly: true}
{{- end }}
{{- if (.Values.http).authSecret }}
- {name: chronik-http, mountPath: /etc/chronik-http, readOnly: true}
{{- end }}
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
{{- with (.Values.http).authSecret }}
- name: chronik-http
  secret: {secretName: {{ quote . }}}
{{- end }}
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
