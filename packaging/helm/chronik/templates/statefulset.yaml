apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "chronik.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "chronik.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "chronik.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "chronik.labels" . | nindent 8 }}
      annotations:
        # Restarts the pods when `config` or `security` changes, but not when nodes are added.
        checksum/config: {{ list .Values.config .Values.security | toJson | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 180
      securityContext: {{- toYaml (.Values.podSecurityContext | default dict) | nindent 8 }}
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "chronik.selector" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: {{ list $term | toJson }}
          {{- else if eq .Values.antiAffinity "preferred" }}
          preferredDuringSchedulingIgnoredDuringExecution: {{ list (dict "weight" 100 "podAffinityTerm" $term) | toJson }}
          {{- else }}
          {{- fail "antiAffinity is required or preferred" }}
          {{- end }}
      containers:
        - name: chronik
          image: "{{ required "set image.repository" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - /bin/sh
            - -c
            - >-
              host="$POD_NAME.{{ include "chronik.domain" . }}";
              files="tls_cert_file=/etc/chronik-tls/tls.crt;tls_key_file=/etc/chronik-tls/tls.key";
              own="SASL_SSL@0.0.0.0:9093;advertised=$host:9093;$files";
              export CHRONIK_BROKER_LISTENERS="${CHRONIK_BROKER_LISTENERS:-$own}";
              exec chronikd --config /etc/chronik/chronik.toml --cluster-config /etc/chronik/extra.toml
              --node-id "$(( ${POD_NAME##*-} + 1 ))"
              {{- if .Values.security.plaintext }}
              --listen 0.0.0.0:9092 --advertised-listener "$host:9092"
              {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: kafka-tls, containerPort: 9093}
            {{- if .Values.security.plaintext }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
            - {name: rpc, containerPort: 19092}
            - {name: http, containerPort: 9644}
          # /livez succeeds during a recovery of any length, so no startup probe is needed.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if ge (int .Values.replicas) 3 }}
          # A restarted node is ready before its replicas are in sync, so the next one waits for that, up to 90 s.
          lifecycle:
            preStop:
              exec:
                command: [timeout, "90", /bin/sh, -c, "until chronikctl cluster safe-to-stop; do sleep 1; done"]
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /etc/chronik, readOnly: true}
            - {name: tls, mountPath: /etc/chronik-tls, readOnly: true}
            - {name: cluster, mountPath: /etc/chronik-cluster, readOnly: true}
            - {name: data, mountPath: /var/lib/chronik}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ include "chronik.name" . }}}
        - name: tls
          secret: {secretName: {{ .Values.security.tlsSecret | default (printf "%s-tls" (include "chronik.name" .)) }}}
        - name: cluster
          secret: {secretName: {{ .Values.security.clusterSecret | default (printf "%s-cluster" (include "chronik.name" .)) }}}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
