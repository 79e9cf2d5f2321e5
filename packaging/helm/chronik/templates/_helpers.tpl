{{/* Sections are read as (.Values.section).key, because `helm upgrade --reuse-values` does not add new defaults. */}}

{{/* At most 52 characters, because Kubernetes appends a hash to a StatefulSet's name for a label. */}}
{{- define "chronik.name" -}}
{{- ternary .Release.Name (printf "%s-chronik" .Release.Name) (contains "chronik" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{/* The domain of the pods' names. */}}
{{- define "chronik.domain" -}}
{{ include "chronik.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "chronik.selector" -}}
app.kubernetes.io/name: chronik
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "chronik.labels" -}}
{{ include "chronik.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "chronik.image" -}}
image: "{{ required "set image.repository" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end -}}

{{- define "chronik.confined" -}}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  runAsNonRoot: true
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{- define "chronik.anyAddress" -}}
{{- get (dict "IPv4" "0.0.0.0" "IPv6" "[::]") (.Values.ipFamily | default "IPv4" | toString) | required (printf "ipFamily is IPv4 or IPv6, not %v" .Values.ipFamily) -}}
{{- end -}}

{{- define "chronik.ipFamilies" -}}
{{- if eq (toString .Values.ipFamily) "IPv6" }}ipFamilies: [IPv6]{{ end -}}
{{- end -}}

{{- define "chronik.tlsSecret" -}}
{{- .Values.security.tlsSecret | default (printf "%s-%s" (include "chronik.name" .) (empty (.Values.certManager).issuerRef | ternary "tls" "issued")) -}}
{{- end -}}

{{- define "chronik.httpSecret" -}}
{{- (.Values.http).authSecret | default (printf "%s-http" (include "chronik.name" .)) -}}
{{- end -}}

{{/* The names that the certificate covers inside Kubernetes, as JSON. */}}
{{- define "chronik.hosts" -}}
{{- $name := include "chronik.name" . }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- list $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain) (printf "*.%s" (include "chronik.domain" .)) | toJson }}
{{- end -}}

{{- define "chronik.serviceAccount" -}}
{{- .Values.serviceAccountName | default (empty .Values.rackLabel | ternary "" (include "chronik.name" .)) -}}
{{- end -}}

{{/* Takes (list ROOT OBJECT). Not empty if this chart has made the live object for this release. */}}
{{- define "chronik.owns" -}}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" (last .) }}
{{- $chart := dig "metadata" "labels" "app.kubernetes.io/name" "" (last .) }}
{{- if and (eq $release (first .).Release.Name) (eq $chart "chronik") }}true{{ end }}
{{- end -}}
