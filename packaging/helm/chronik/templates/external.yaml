{{- include "chronik.readValues" . -}}
{{- /* A Kafka client connects to each broker, so each pod needs an address of its own. */ -}}
{{- with (.Values.external).addresses }}
{{- if lt (len .) (int $.Values.replicas) }}
{{- fail (printf "external.addresses has %d addresses for %v replicas" (len .) $.Values.replicas) }}
{{- end }}
{{- if ne (len .) (len (uniq .)) }}
{{- fail (printf "external.addresses needs another address for each pod: %v" .) }}
{{- end }}
{{- if not (or $.Values.external.tlsSecret $.Values.security.tlsSecret ($.Values.certManager).issuerRef) }}
{{- fail "external.addresses needs a certificate for its hosts: set external.tlsSecret or certManager.issuerRef" }}
{{- end }}
{{- range $ordinal, $address := slice . 0 (int $.Values.replicas) }}
{{- $port := regexFind ":[0-9]+$" $address | required (printf "external.addresses: %s is not HOST:PORT" $address) | trimPrefix ":" }}
{{- $type := $.Values.external.type | default "LoadBalancer" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.name" $ }}-ext-{{ $ordinal }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
  annotations: {{ $.Values.external.annotations | default dict | toJson }}
spec:
  type: {{ $type }}
  {{- with $.Values.external.loadBalancerSourceRanges }}
  {{- if ne $type "LoadBalancer" }}
  {{- fail (printf "external.loadBalancerSourceRanges needs external.type LoadBalancer, not %s" $type) }}
  {{- end }}
  {{- range . }}
  {{- if not (regexMatch "^([0-9]+([.][0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]+)/[0-9]+$" (toString .)) }}
  {{- fail (printf "external.loadBalancerSourceRanges: %v is not ADDRESS/BITS" .) }}
  {{- end }}
  {{- end }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- with $.Values.external.externalTrafficPolicy }}
  {{- if not (has . (list "Cluster" "Local")) }}
  {{- fail (printf "external.externalTrafficPolicy is Cluster or Local, not %s" .) }}
  {{- else if eq $type "ClusterIP" }}
  {{- fail "external.externalTrafficPolicy needs external.type LoadBalancer or NodePort, not ClusterIP" }}
  {{- end }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- include "chronik.ipFamilies" $ | nindent 2 }}
  # A deleted pod is not ready, but leads partitions while its hook waits, and clients have no other way to them.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "chronik.name" $ }}-{{ $ordinal }}
  ports:
    - name: external
      port: {{ $port }}
      targetPort: 9094
      {{- if eq $type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
{{- end }}
{{- end }}
