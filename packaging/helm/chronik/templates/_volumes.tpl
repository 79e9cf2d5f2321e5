{{/* The persistent volumes of a pod: `data`, and `store-NAME` for each further store. */}}

{{/* The bytes of a Kubernetes quantity, or nothing. The API server rewrites 1024Mi as 1Gi, so the texts cannot be compared. */}}
{{- define "chronik.bytes" -}}
{{- $number := regexFind "^[0-9]*[.]?[0-9]+([eE][+]?[0-9]+)?" (toString .) }}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- with mulf $number (get $units (trimPrefix $number (toString .))) }}{{ int64 . }}{{ end }}
{{- end -}}

{{/* A JSON list of {name, path, size, storageClass}, where `path` is the place in the values. */}}
{{- define "chronik.claims" -}}
{{- $claims := list (merge (dict "name" "data" "path" "persistence") (pick .Values.persistence "size" "storageClass")) }}
{{- range $name, $store := .Values.persistence.stores | default dict }}
  {{- if or (eq $name "default") (not (regexMatch "^[a-z0-9-]{0,56}[a-z0-9]$" $name)) }}
    {{- fail (printf "persistence.stores: the name %q must be 1 to 57 lower-case letters, digits and inner hyphens, and not \"default\"" $name) }}
  {{- end }}
  {{- if kindIs "map" $store }}
    {{- $claims = append $claims (merge (dict "name" (print "store-" $name) "path" (print "persistence.stores." $name)) $store) }}
  {{- end }}
{{- end }}
{{- range $claims }}
  {{- if not (include "chronik.bytes" .size) }}{{ fail (printf "%s.size must be a size such as 20Gi, not %s" .path (toJson .size)) }}{{ end }}
{{- end }}
{{- toJson $claims }}
{{- end -}}

{{/* The API server would reject other claim templates, after Helm has changed other objects. */}}
{{- define "chronik.checkVolumes" -}}
{{- if .installed }}
{{- $before := dict }}
{{- range .installed.spec.volumeClaimTemplates }}{{ $_ := set $before .metadata.name .spec }}{{ end }}
{{- $changes := list }}
{{- range include "chronik.claims" .root | fromJsonArray }}
  {{- $old := get $before .name }}
  {{- $before = omit $before .name }}
  {{- if not $old }}
    {{- $changes = append $changes (printf "%s is new" .path) }}
  {{- else if ne (include "chronik.bytes" .size) (include "chronik.bytes" $old.resources.requests.storage) }}
    {{- $changes = append $changes (printf "%s.size changes from %s to %s" .path $old.resources.requests.storage .size) }}
  {{- else if ne (default "" .storageClass) (default "" $old.storageClassName) }}
    {{- $changes = append $changes (printf "%s.storageClass changes from %q to %q" .path (default "" $old.storageClassName) (default "" .storageClass)) }}
  {{- end }}
{{- end }}
{{- range keys $before | sortAlpha }}
  {{- $changes = append $changes (printf "persistence.stores.%s is removed (drain it on every node first)" (trimPrefix "store-" .)) }}
{{- end }}
{{- with $changes }}
  {{- fail (printf "%s, but Kubernetes cannot change the volumes of a StatefulSet. Follow \"Volumes\" in docs/kubernetes.md: `kubectl -n %s delete statefulset %s --cascade=orphan` leaves the pods running, and permits this upgrade." (join "; " .) $.root.Release.Namespace $.installed.metadata.name) }}
{{- end }}
{{- end }}
{{- end -}}

{{/*
The commands that grow existing claims to the size in the values, which by itself applies only to new ones. Only an upgrade that
replaces the StatefulSet can change a size, so no other needs the right to read claims.
*/}}
{{- define "chronik.growCommands" -}}
{{- if not (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.name" .)) }}
{{- range $claim := include "chronik.claims" . | fromJsonArray }}
{{- range until $.Values.replicas }}
{{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "%s-%s-%d" $claim.name (include "chronik.name" $) .) }}
{{- if lt (include "chronik.bytes" .spec.resources.requests.storage | int64) (include "chronik.bytes" $claim.size | int64) }}
  kubectl -n {{ $.Release.Namespace }} patch pvc {{ .metadata.name }} -p '{"spec":{"resources":{"requests":{"storage":{{ quote $claim.size }}}}}}'
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}
