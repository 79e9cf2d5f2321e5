{{- include "chronik.readValues" . -}}
{{- /* Lets files/rack.sh read the labels of its node. */ -}}
{{- if .Values.rackLabel }}
{{- $role := printf "%s:%s" .Release.Namespace (include "chronik.name" .) | quote }}
{{- if not .Values.serviceAccountName }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "chronik.name" $ }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "chronik.labels" $ | nindent 4 }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "chronik.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "chronik.serviceAccount" . | quote }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
