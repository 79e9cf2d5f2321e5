{{/* Compares the values with the installed release. `helm template` sees no cluster, so there these templates find nothing. */}}

{{/* Takes a pod or a pod template, and gives its ConfigMap and checksum as JSON. */}}
{{- define "chronik.podVersion" -}}
{{- $pod := dict "configMap" "" "checksum" (dig "annotations" "checksum/pod" "" .metadata) }}
{{- range .spec.volumes }}
  {{- if and (eq .name "config") .configMap }}{{ $_ := set $pod "configMap" .configMap.name }}{{ end }}
{{- end }}
{{- toJson $pod }}
{{- end -}}

{{/*
The state of the release's pods by their ordinals, as JSON. Helm's account may lack the right to list pods, and a template cannot catch
that error. So they are listed only if the StatefulSet does not report all as ready and updated. A terminating pod is not "updated".
*/}}
{{- define "chronik.livePods" -}}
{{- $pods := dict }}
{{- if .Release.IsUpgrade }}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.name" .) }}
  {{- $steady := and $set (eq (int $set.metadata.generation) (int $set.status.observedGeneration)) }}
  {{- range list "replicas" "readyReplicas" "updatedReplicas" }}
    {{- $steady = and $steady (eq (int (get $set.status .)) (int $set.spec.replicas)) }}
  {{- end }}
  {{- if $steady }}
    {{- $pod := set (include "chronik.podVersion" $set.spec.template | fromJson) "state" "ready" }}
    {{- range until (int $set.spec.replicas) }}{{ $_ := set $pods (toString .) $pod }}{{ end }}
  {{- else }}
    {{- $pods = include "chronik.listPods" . | fromJson }}
  {{- end }}
{{- end }}
{{- toJson $pods }}
{{- end -}}

{{- define "chronik.listPods" -}}
{{- $prefix := printf "%s-" (include "chronik.name" .) }}
{{- $pods := dict }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- if regexMatch (printf "^%s[0-9]+$" (regexQuoteMeta $prefix)) .metadata.name }}
    {{- $pod := set (include "chronik.podVersion" . | fromJson) "state" "down" }}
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
{{- toJson $pods }}
{{- end -}}

{{/*
The earlier ConfigMaps that stay in the release, as JSON of {NAME: {data, mounted}}: those that a pod mounts, and those that are still
marked as kept. The installed one names its predecessors, so Helm's account needs no right to list ConfigMaps.
*/}}
{{- define "chronik.earlierConfigMaps" -}}
{{- $mounted := list }}
{{- range include "chronik.livePods" . | fromJson }}{{ $mounted = append $mounted .configMap }}{{ end }}
{{- $names := $mounted }}
{{- with and .Release.IsUpgrade (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "chronik.name" .)) }}
  {{- $names = append $names (include "chronik.podVersion" .spec.template | fromJson).configMap }}
{{- end }}
{{- range $names | compact | uniq }}
  {{- $live := lookup "v1" "ConfigMap" $.Release.Namespace . }}
  {{- $names = dig "metadata" "annotations" "chronik/earlier" "" $live | splitList " " | concat $names }}
{{- end }}
{{- $earlier := dict }}
{{- range without $names "" (include "chronik.configMap" .) | uniq }}
  {{- $live := lookup "v1" "ConfigMap" $.Release.Namespace . }}
  {{- $marked := dig "metadata" "annotations" "helm.sh/resource-policy" "" $live }}
  {{- if and (include "chronik.owns" (list $ $live)) (or $marked (has . $mounted)) }}
    {{- $_ := set $earlier . (dict "data" $live.data "mounted" (has . $mounted)) }}
  {{- end }}
{{- end }}
{{- toJson $earlier }}
{{- end -}}

{{/* Takes (list ROOT MESSAGE). The override names one revision, so that --reuse-values does not carry it into the next upgrade. */}}
{{- define "chronik.failUnlessForced" -}}
{{- $root := first . }}
{{- if ne (int ($root.Values.rollout).forceRevision) (int $root.Release.Revision) }}
  {{- fail (printf "%s To upgrade anyway, add --set rollout.forceRevision=%d" (last .) $root.Release.Revision) }}
{{- end }}
{{- end -}}

{{/* Kubernetes replaces pods from the highest down, and does not look at the lower ones before it deletes one. */}}
{{- define "chronik.checkRollout" -}}
{{- $name := include "chronik.name" .root }}
{{- $down := "" }}
{{- range until .root.Values.replicas }}
  {{- $pod := get $.pods (toString .) | default (dict "state" "missing") }}
  {{- if ne $pod.state "ready" }}
    {{- $down = printf "%s-%d is %s" $name . $pod.state }}
  {{- else if and $down (ne $pod.checksum $.checksum) }}
    {{- include "chronik.failUnlessForced" (list $.root (printf "pod %s, and this upgrade would also stop %s-%d. Wait until all pods are ready." $down $name .)) }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* A decommissioned node runs, but fails its readiness probe. Scaling to 0 only pauses the cluster. */}}
{{- define "chronik.checkScale" -}}
{{- $name := include "chronik.name" .root }}
{{- $replicas := .root.Values.replicas }}
{{- $before := (.installed.spec).replicas | default (len .pods) | int }}
{{- range untilStep $replicas $before 1 }}
  {{- $pod := get $.pods (toString .) | default (dict "state" "missing") }}
  {{- if and $replicas (ne $pod.state "not serving") }}
    {{- include "chronik.failUnlessForced" (list $.root (printf "replicas=%d would remove pod %s-%d, which is %s and may still be a member. Run `chronikctl cluster decommission %d --wait`, and wait until the pod runs without being ready." $replicas $name . $pod.state (add1 .))) }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The API server would reject the services, after Helm has changed other objects. */}}
{{- define "chronik.checkIpFamily" -}}
{{- $wanted := .root.Values.ipFamily | default "IPv4" }}
{{- $service := lookup "v1" "Service" .root.Release.Namespace (include "chronik.name" .root) }}
{{- $listensOnIpv6 := contains "\"POD_ANY_ADDRESS\",\"value\":\"[::]\"" (toJson .installed.spec) }}
{{- with ($service.spec).ipFamilies }}
  {{- if and (ne (first .) $wanted) (ne $listensOnIpv6 (eq $wanted "IPv6")) }}
    {{- fail (printf "ipFamily cannot change to %s: the service %s is %s, and Kubernetes cannot change that" $wanted $service.metadata.name (first .)) }}
  {{- end }}
{{- end }}
{{- end -}}
