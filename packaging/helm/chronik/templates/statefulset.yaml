{{- include "chronik.readValues" . -}}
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
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        # Restarts the pods when `config` or `security` changes, but not when nodes are added.
        checksum/config: {{ list .Values.config .Values.security | toJson | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with include "chronik.serviceAccount" . }}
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
          {{- fail (printf "antiAffinity is required or preferred, not %v" .Values.antiAffinity) }}
          {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
      {{- else if .Values.rackLabel }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.rackLabel }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {{ toJson $term.labelSelector }}
      {{- end }}
      {{- with include "chronik.initContainers" . | trim }}
      initContainers: {{- nindent 8 . }}
      {{- end }}
      containers:
        - name: chronik
          {{- include "chronik.image" . | nindent 10 }}
          command: {{ concat (list "/bin/sh" "/etc/chronik/start.sh") (.Values.extraArgs | default list | toStrings) | toJson }}
          env: {{- include "chronik.env" . | nindent 12 }}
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
          # A restarted node is ready before its replicas are in sync, so the next one waits for that, up to 90 s.
          lifecycle:
            preStop:
              exec:
                command: [timeout, "90", /bin/sh, -c, "until CHRONIKCTL_PROFILE= chronikctl cluster safe-to-stop; do sleep 1; done"]
          {{- end }}
          {{- include "chronik.confined" . | nindent 10 }}
          volumeMounts: {{- include "chronik.mounts" . | nindent 12 }}
      volumes: {{- include "chronik.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
