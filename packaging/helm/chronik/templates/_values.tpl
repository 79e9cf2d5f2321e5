{{/*
Converts .Values in place to the types of files/known-values.yaml, or fails. Pipelines pass "false", which a template takes for true, and
Helm prints the number 20261231 as 2.0261231e+07. Every template begins with this, because Helm promises no order among them.
*/}}
{{- define "chronik.readValues" -}}
{{- $unknown := dict }}
{{- $types := .Files.Get "files/known-values.yaml" | fromYaml }}
{{- include "chronik.convert" (dict "value" .Values "type" $types "path" "" "unknown" $unknown) }}
{{- with keys $unknown | sortAlpha }}
  {{- fail (printf "this chart has no such values: %s. Correct them, or remove one with --set %s=null" (join ", " .) (first .)) }}
{{- end }}
{{- range $path, $value := dict "replicas" .Values.replicas "security.authorization" (.Values.security).authorization }}
  {{- if has (toJson $value) (list "null" "\"\"") }}{{ fail (printf "%s needs a value, not %s" $path (toJson $value)) }}{{ end }}
{{- end }}
{{- /* YAML reads a bare `off` as false. */}}
{{- if eq (toJson .Values.security.nodeTls) "false" }}{{ $_ := set .Values.security "nodeTls" "off" }}{{ end }}
{{- end -}}

{{/* Replaces .value with its conversion to .type. Null and the empty string mean "not set", and stay. */}}
{{- define "chronik.convert" -}}
{{- $json := toJson .value }}
{{- $expected := "" }}
{{- if or (has $json (list "null" "\"\"")) (eq (toString .type) "any") }}
{{- else if kindIs "string" .type }}
  {{- $expected = include (printf "chronik.convert.%s" .type) . }}
{{- else if empty .value }}
{{- else if ne (kindOf .value) (kindOf .type) }}
  {{- $expected = kindIs "map" .type | ternary "a map" "a list" }}
{{- else if kindIs "slice" .type }}
  {{- $items := list }}
  {{- range $index, $value := .value }}
    {{- $item := dict "value" $value "type" (first $.type) "path" (printf "%s[%d]" $.path $index) "unknown" $.unknown }}
    {{- include "chronik.convert" $item }}
    {{- $items = append $items $item.value }}
  {{- end }}
  {{- $_ := set . "value" $items }}
{{- else }}
  {{- range $key, $value := .value }}
    {{- $path := printf "%s.%s" $.path $key | trimPrefix "." }}
    {{- with get $.type $key | default (get $.type "*") }}
      {{- $item := dict "value" $value "type" . "path" $path "unknown" $.unknown }}
      {{- include "chronik.convert" $item }}
      {{- $_ := set $.value $key $item.value }}
    {{- else }}
      {{- if ne (toJson $value) "null" }}{{ $_ := set $.unknown $path true }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $expected }}{{ fail (printf "%s must be %s, not %s" .path $expected $json) }}{{ end }}
{{- end -}}

{{/* Each scalar conversion replaces .value, or prints what it has expected. */}}

{{- define "chronik.convert.boolean" -}}
{{- $word := toString .value | trim | lower }}
{{- if has $word (list "true" "yes" "on" "1") }}{{ $_ := set . "value" true }}
{{- else if has $word (list "false" "no" "off" "0") }}{{ $_ := set . "value" false }}
{{- else }}true or false{{ end }}
{{- end -}}

{{- define "chronik.convert.count" -}}
{{- $digits := toJson .value | trimAll "\" " }}
{{- if regexMatch "^[0-9]{1,9}$" $digits }}{{ $_ := set . "value" (atoi $digits) }}{{ else }}a whole number of 0 or more{{ end }}
{{- end -}}

{{- define "chronik.convert.text" -}}
{{- if or (kindIs "map" .value) (kindIs "slice" .value) }}a string
{{- else if and (kindIs "float64" .value) (regexMatch "^-?[0-9]{16}|e" (toJson .value)) }}in quotes, because YAML rounds long numbers
{{- else if not (kindIs "string" .value) }}{{ $_ := set . "value" (toJson .value) }}{{ end }}
{{- end -}}

{{- define "chronik.convert.string" -}}
{{- if .value }}{{ include "chronik.convert.text" . }}{{ end }}
{{- end -}}

{{- define "chronik.convert.tag" -}}
{{- if and (kindIs "float64" .value) (contains "." (toJson .value)) }}in quotes, because YAML reads 1.10 as 1.1
{{- else }}{{ include "chronik.convert.string" . }}{{ end }}
{{- end -}}
