{{- include "chronik.readValues" . -}}
{{- if and (.Values.apply).file .Values.replicas }}
{{- $name := printf "%s-apply" (include "chronik.name" .) }}
{{- $service := printf "%s.%s.svc.%s" (include "chronik.name" .) .Release.Namespace .Values.clusterDomain }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
data:
  cluster.toml: {{ quote .Values.apply.file }}
  client.properties: |
    bootstrap.servers={{ $service }}:9093
    security.protocol=sasl_ssl
    ssl.ca.location=/etc/chronik-tls/ca.crt
    sasl.mechanism=SCRAM-SHA-512
    sasl.username={{ (.Values.chronikctl).user | default "admin" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # The job is repeated while the cluster starts, but not for a mistake in the file.
  backoffLimit: 6
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {operator: In, values: [2]}}
  template:
    metadata:
      # With the brokers' labels, their services would select this pod.
      labels:
        app.kubernetes.io/name: chronik-apply
        app.kubernetes.io/instance: {{ quote .Release.Name }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{ .Values.podSecurityContext | default dict | toJson }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: apply
          {{- include "chronik.image" . | nindent 10 }}
          command:
            - chronikctl
            - --client-config=/etc/chronik-apply/client.properties
            - --timeout=60
            - apply
            - /etc/chronik-apply/cluster.toml
            - --execute
            {{- range list "prune" "addPartitions" "setPasswords" }}
            {{- if get $.Values.apply . }}
            - --{{ kebabcase . }}
            {{- end }}
            {{- end }}
          env:
            - name: CHRONIKCTL_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ required "apply.file needs chronikctl.passwordSecret" (.Values.chronikctl).passwordSecret | quote }}
                  key: password
          {{- $resources := dict "requests" (dict "cpu" "100m" "memory" "128Mi") "limits" (dict "cpu" "1" "memory" "512Mi") }}
          {{- include "chronik.confined" (dict "Values" (dict "resources" $resources)) | nindent 10 }}
          volumeMounts:
            - {name: files, subPath: cluster.toml, mountPath: /etc/chronik-apply/cluster.toml, readOnly: true}
            - {name: files, subPath: client.properties, mountPath: /etc/chronik-apply/client.properties, readOnly: true}
            - {name: tls, mountPath: /etc/chronik-tls, readOnly: true}
            {{- if .Values.apply.passwordsSecret }}
            - {name: passwords, mountPath: /etc/chronik-apply/passwords, readOnly: true}
            {{- end }}
      volumes:
        - name: files
          configMap: {name: {{ $name }}}
        - name: tls
          secret:
            secretName: {{ include "chronik.tlsSecret" . | quote }}
            items: [{key: ca.crt, path: ca.crt}]
        {{- with .Values.apply.passwordsSecret }}
        - name: passwords
          secret: {secretName: {{ quote . }}}
        {{- end }}
{{- end }}
