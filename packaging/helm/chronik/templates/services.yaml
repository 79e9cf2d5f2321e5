{{- include "chronik.readValues" . -}}
# Names each pod. A node is ready only once it has found the others, so pods that are not ready must be published.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.name" . }}-nodes
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  clusterIP: None
  {{- include "chronik.ipFamilies" . | nindent 2 }}
  publishNotReadyAddresses: true
  selector: {{- include "chronik.selector" . | nindent 4 }}
  ports:
    - {name: kafka-tls, port: 9093}
    {{- if .Values.security.plaintext }}
    - {name: kafka, port: 9092}
    {{- end }}
    - {name: rpc, port: 19092}
    - {name: http, port: 9644}
---
# Has an address while a pod is ready and not deleted. That tells the hook of a deleted pod that the cluster is meant to go on.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.name" . }}-ready
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
spec:
  clusterIP: None
  {{- include "chronik.ipFamilies" . | nindent 2 }}
  selector: {{- include "chronik.selector" . | nindent 4 }}
  ports:
    - {name: rpc, port: 19092}
---
# The bootstrap address of clients, and the status page.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chronik.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
  annotations: {{ (.Values.service).annotations | default dict | toJson }}
spec:
  {{- include "chronik.ipFamilies" . | nindent 2 }}
  selector: {{- include "chronik.selector" . | nindent 4 }}
  ports:
    - {name: kafka-tls, port: 9093}
    {{- if .Values.security.plaintext }}
    - {name: kafka, port: 9092}
    {{- end }}
    - {name: http, port: 9644}
