{{/* Compares the values with the installed release. `helm template` sees no cluster, so there these templates find nothing. */}}

{{/* The state of the release's pods by their ordinals, as JSON. */}}
{{- define "chronik.livePods" -}}
{{- $prefix := printf "%s-" (include "chronik.name" .) }}
{{- $pods := dict }}
{{- if .Release.IsUpgrade }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- if regexMatch (printf "^%s[0-9]+$" (regexQuoteMeta $prefix)) .metadata.name }}
    {{- $pod := dict "configMap" "" "state" "down" "checksum" (dig "annotations" "checksum/pod" "" .metadata) }}
    {{- range .spec.volumes }}
      {{- if and (eq .name "config") .configMap }}{{ $_ := set $pod "configMap" .configMap.name }}{{ end }}
    {{- end }}
    {{- range .status.containerStatuses }}
      {{- if and (eq .name "chronik") (hasKey .state "running") (not .ready) }}{{ $_ := set $pod "state" "not serving" }}{{ end }}
    {{- end }}
    {{- range .status.conditions }}
      {{- if and (eq .type "Ready") (eq .status "True") }}{{ $_ := set $pod "state" "ready" }}{{ end }}
    {{- end }}
    {{- if .metadata.deletionTimestamp }}{{ $_ := set $pod "state" "terminating" }}{{ end }}
    {{- $_ := set $pods (trimPrefix $prefix .metadata.name) $pod }}
  {{- end }}
{{- end }}
{{- end }}
{{- toJson $pods }}
{{- end -}}
