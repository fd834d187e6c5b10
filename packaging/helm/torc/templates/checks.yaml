{{- /* Refuses wrong values before anything is installed. This file makes no object. */ -}}
{{- $name := include "torc.name" . }}

{{- $image := include "torc.image" . }}
{{- if not $image }}
  {{- fail "image is missing. Build one from packaging/Containerfile, push it, and name it: --set image=registry.example.org/torc:1" }}
{{- end }}
{{- if not (regexMatch "^[A-Za-z0-9][A-Za-z0-9._/:@-]*[A-Za-z0-9]$" $image) }}
  {{- fail (printf "image is %q; it must be such as registry.example.org/torc:1" $image) }}
{{- end }}

{{- /* A router's id is the name of its pod, which has 24 characters more. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,38}$" $name) }}
  {{- fail (printf "the release would name its objects %s-...; that name must begin with a letter, and have at most 39 letters, digits and hyphens" $name) }}
{{- end }}

{{- range $part := list "nodes" "routers" }}
  {{- $resources := include "torc.resources" (get $.Values $part) | fromJson }}
  {{- if lt (include "torc.bytes" $resources.limits.memory | int64) 536870912 }}
    {{- fail (printf "%s.memory is %v; it must be at least 512Mi, with a unit such as Mi or Gi" $part $resources.limits.memory) }}
  {{- end }}
  {{- if not (regexMatch "^([0-9]+m|[0-9]*\\.?[0-9]+)$" (toString $resources.requests.cpu)) }}
    {{- fail (printf "%s.cpu is %v; it must be a number of CPUs, such as 2 or 500m" $part $resources.requests.cpu) }}
  {{- end }}
{{- end }}

{{- range $part := list "nodes" "history" }}
  {{- $storage := (get $.Values $part).storage }}
  {{- if lt (include "torc.bytes" $storage | int64) 1000000000 }}
    {{- fail (printf "%s.storage is %v; it must be at least 1G, with a unit such as Gi or Ti" $part $storage) }}
  {{- end }}
{{- end }}

{{- range .Values.tls.names }}
  {{- if not (regexMatch "^((\\*\\.)?[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?|[0-9A-Fa-f]*(:[0-9A-Fa-f]*){2,7})$" .) }}
    {{- fail (printf "tls.names has %q; each must be a name such as db.example.org or *.example.org, or an IP address, without a port" .) }}
  {{- end }}
{{- end }}
{{- if and .Values.tls.names .Values.tls.secret }}
  {{- fail "tls.names cannot add names to the certificate of tls.secret; give only one of the two" }}
{{- end }}

{{- $duration := "^([0-9]+(\\.[0-9]+)?(ms|s|m|h|d))+$" }}
{{- with .Values.history }}
  {{- if not (regexMatch $duration .every) }}
    {{- fail (printf "history.every is %q; it must be a duration from 100ms to 1h, such as 1s" .every) }}
  {{- end }}
  {{- if not (or (regexMatch $duration .keep) (eq .keep "forever")) }}
    {{- fail (printf "history.keep is %q; it must be a duration such as 7d, or forever" .keep) }}
  {{- end }}
  {{- if and .archive (not (regexMatch "^s3://[^/]+" .archive)) }}
    {{- fail (printf "history.archive is %q; it must be s3://BUCKET/PREFIX, or empty for a volume" .archive) }}
  {{- end }}
  {{- if and .archive (not .enabled) }}
    {{- fail "history.archive is set, but nothing would be recorded. Add --set history.enabled=true, or empty history.archive" }}
  {{- end }}
{{- end }}

{{- if not (regexMatch "^([0-9]+(s|m))+$" .Values.prometheus.interval) }}
  {{- fail (printf "prometheus.interval is %q; it must be a duration such as 10s" .Values.prometheus.interval) }}
{{- end }}
{{- if and (or .Values.prometheus.podMonitor .Values.prometheus.rules) (not (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1")) }}
  {{- fail "prometheus.podMonitor and prometheus.rules need the Prometheus Operator, which this Kubernetes lacks. Install it first; `helm template` needs --api-versions monitoring.coreos.com/v1" }}
{{- end }}

{{- /* Kubernetes would refuse this too, but only after Helm has changed the other objects. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-node" $name) }}
  {{- $claim := (first .spec.volumeClaimTemplates).spec }}
  {{- $class := $claim.storageClassName | default "" }}
  {{- $wanted := $.Values.nodes }}
  {{- /* Kubernetes stores 1024Gi as 1Ti, and 1000G as 1T. */}}
  {{- $isSame := eq (include "torc.bytes" $claim.resources.requests.storage) (include "torc.bytes" $wanted.storage) }}
  {{- if or (not $isSame) (ne $class ($wanted.storageClass | default "")) }}
    {{- fail (printf "the nodes have nodes.storage=%s and nodes.storageClass=%q, and Kubernetes lets nobody change these in a StatefulSet. Keep both values, or see \"Larger volumes\" in docs/run/kubernetes.md" $claim.resources.requests.storage $class) }}
  {{- end }}
{{- end }}
