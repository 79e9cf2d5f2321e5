{{- include "chronik.readValues" . -}}
{{- $pod := include "chronik.pod" . | fromYaml }}
{{- with $pod.Error }}{{ fail (printf "the values give an invalid pod: %s" .) }}{{ end }}
{{- /* The checksum tells the next upgrade which pods it would restart. */}}
{{- $checksum := toJson $pod | sha256sum }}
{{- $_ := set $pod.metadata.annotations "checksum/pod" $checksum }}
{{- if .Release.IsUpgrade }}
  {{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.name" .) }}
  {{- $change := dict "root" . "installed" $installed "pods" (include "chronik.livePods" . | fromJson) "checksum" $checksum }}
  {{- include "chronik.checkIpFamily" $change }}
  {{- include "chronik.checkScale" $change }}
  {{- include "chronik.checkRollout" $change }}
  {{- include "chronik.checkVolumes" $change }}
{{- end }}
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
  template: {{- toYaml $pod | nindent 4 }}
  volumeClaimTemplates:
    {{- range include "chronik.claims" . | fromJsonArray }}
    {{- /* The API server adds the version and the kind, so without them Argo CD sees a difference. */}}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: {{ .name }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .size }}}
    {{- end }}
