{{/* The names of all objects begin with this one. The release `torc` has the names of the plain manifests. */}}
{{- define "torc.name" -}}
{{- $chart := .Values.nameOverride | default "torc" -}}
{{ .Values.fullnameOverride | default (contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart)) }}
{{- end }}

{{/*
Not empty while manifests.py makes the plain manifests. Those have no controller, so lowering their number of nodes stops
pods that have data. The switch is therefore no value: only `helm template` can claim this API version.
*/}}
{{- define "torc.isPlain" -}}
{{ if .Capabilities.APIVersions.Has "torc/plain" }}true{{ end }}
{{- end }}

{{/*
The labels of a component, which are also its selector: (list $ "node"). Kubernetes refuses to change a selector, so
these must stay as they are. The name tells the releases of one namespace apart.
*/}}
{{- define "torc.labels" -}}
{app.kubernetes.io/name: {{ include "torc.name" (first .) }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{/*
Joins maps of labels or annotations, of which the earlier ones win: (list MAP...). Kubernetes takes only texts, but
`--set a=true` gives none, and a file gives each number as a float. Empty if the maps are.
*/}}
{{- define "torc.texts" -}}
{{- $texts := dict }}
{{- range reverse . }}
  {{- range $name, $value := . }}
    {{- if not (kindIs "invalid" $value) }}
      {{- $_ := set $texts $name (kindIs "string" $value | ternary $value (toJson $value)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with $texts }}{{ toJson . }}{{ end }}
{{- end }}

{{/* The lines for the labels and annotations of an object: (list $ "COMPONENT" (list LABELS...) (list ANNOTATIONS...)). */}}
{{- define "torc.marks" -}}
{{- $ := first . -}}
{{- $own := include "torc.labels" (list $ (index . 1)) -}}
{{- $more := include "torc.texts" (append (index . 2) $.Values.commonLabels) -}}
labels: {{ if $more }}{{ merge (fromYaml $own) (fromJson $more) | toJson }}{{ else }}{{ $own }}{{ end }}
{{- with include "torc.texts" (append (index . 3) $.Values.commonAnnotations) }}
annotations: {{ . }}
{{- end }}
{{- end }}

{{/* The metadata of an object: (list $ "SUFFIX-OF-NAME" "COMPONENT" ANNOTATIONS...). */}}
{{- define "torc.metadata" -}}
{{- $ := first . -}}
metadata:
  name: {{ include "torc.name" $ }}{{ index . 1 }}
  {{- if not (include "torc.isPlain" $) }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- end }}
  {{- include "torc.marks" (list $ (index . 2) list (slice . 3)) | nindent 2 }}
{{- end }}

{{/* The metadata of a pod: (list $ .Values.nodes "COMPONENT" ANNOTATIONS...). */}}
{{- define "torc.podMetadata" -}}
{{- $ := first . -}}
{{- $part := index . 1 -}}
{{- $annotations := concat (slice . 3) (list $part.podAnnotations $.Values.podAnnotations) -}}
metadata:
  {{- include "torc.marks" (list $ (index . 2) (list $part.podLabels $.Values.podLabels) $annotations) | nindent 2 }}
{{- end }}

{{/* The lines that the spec of every pod has: (list $ .Values.nodes USER-ID). */}}
{{- define "torc.pod" -}}
{{- $ := first . -}}
{{- $part := index . 1 -}}
{{- with $.Values.imagePullSecrets -}}
imagePullSecrets:
{{- range . }}
  - {{ kindIs "string" . | ternary (dict "name" .) . | toJson }}
{{- end }}
{{ end -}}
{{- with include "torc.texts" (list $part.nodeSelector $.Values.nodeSelector) -}}
nodeSelector: {{ . }}
{{ end -}}
{{- range $name := list "tolerations" "priorityClassName" -}}
{{- with get $part $name | default (get $.Values $name) -}}
{{ $name }}: {{ toJson . }}
{{ end -}}
{{- end -}}
{{- $affinity := $part.affinity | default $.Values.affinity | default dict | deepCopy -}}
{{- if $part.onePerMachine -}}
  {{- $rule := "requiredDuringSchedulingIgnoredDuringExecution" -}}
  {{- $labels := include "torc.labels" (list $ "node") | fromYaml -}}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $labels) -}}
  {{- $apart := $affinity.podAntiAffinity | default dict -}}
  {{- $_ := set $apart $rule (append (get $apart $rule | default list) $term) | set $affinity "podAntiAffinity" -}}
{{- end -}}
{{- with $affinity -}}
affinity:
  {{- toYaml . | nindent 2 }}
{{ end -}}
# The Service of the routers would set variables that begin with TORC_.
enableServiceLinks: false
# Process 1 would not get SIGTERM before it has set a handler.
shareProcessNamespace: true
securityContext:
  runAsNonRoot: true
  runAsUser: {{ last . }}
  runAsGroup: {{ last . }}
  fsGroup: {{ last . }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The image, from either form of its value. */}}
{{- define "torc.image" -}}
{{- $image := .Values.image | default "" }}
{{- if kindIs "string" $image }}
  {{- $image }}
{{- else if $image.repository }}
  {{- $tag := $image.tag | default (empty $image.digest | ternary .Chart.AppVersion "") }}
  {{- with $image.registry }}{{ . }}/{{ end }}{{ $image.repository }}
  {{- with $tag }}:{{ kindIs "string" . | ternary . (toJson .) }}{{ end }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end }}
{{- end }}

{{/* The resources of a node or router, as JSON: .Values.nodes. Its `resources` go before its `cpu` and `memory`. */}}
{{- define "torc.resources" -}}
{{- $given := merge (.resources | default dict | deepCopy) (dict "requests" dict "limits" dict) }}
{{- $cpu := coalesce $given.requests.cpu $given.limits.cpu .cpu | default 0 | toString }}
{{- $memory := coalesce $given.limits.memory $given.requests.memory .memory }}
{{- merge $given (dict "requests" (dict "cpu" $cpu "memory" $memory) "limits" (dict "memory" $memory)) | toJson }}
{{- end }}

{{/* The bytes of a size in Kubernetes's notation. 0: it is none. */}}
{{- define "torc.bytes" -}}
{{- $text := kindIs "string" . | ternary . (toJson .) }}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $number := regexFind "^[0-9]+(\\.[0-9]+)?" $text }}
{{- mulf ($number | default 0) (get $factors (trimPrefix $number $text) | default 0) | int64 }}
{{- end }}

{{/* The lines that every container has. */}}
{{- define "torc.container" -}}
image: {{ include "torc.image" . }}
{{- with (kindIs "map" .Values.image | ternary .Values.image dict).pullPolicy | default .Values.imagePullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Where the recorder stores the history. */}}
{{- define "torc.archive" -}}
{{ .Values.history.archive | default "/var/lib/torc/history" }}
{{- end }}

{{/* Not empty if the recorder stores the history on a volume. */}}
{{- define "torc.needsClaim" -}}
{{ if and .Values.history.enabled (not .Values.history.archive) }}true{{ end }}
{{- end }}

{{/*
The spec of the history's claim as JSON, if the chart prints that claim. Otherwise the controller makes it.

Helm 3 cannot roll back to an object that exists but is missing from the present revision. So a claim that is never deleted
must be in no revision, or in all. The chart prints it only in two cases:
* Helm owns it, as the chart of 0.23 has made it. It then stays in each revision, as it is.
* `helm template` runs, whose `lookup` does not even give an empty list. A tool may delete what that no longer prints.
*/}}
{{- define "torc.printedClaim" -}}
{{- $live := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "%s-history" (include "torc.name" .)) }}
{{- $isNeeded := include "torc.needsClaim" . }}
{{- $size := "" }}
{{- $class := "" }}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .Release.Name }}
  {{- /* `helm --wait` would wait for ever for a claim that has neither a pod nor a volume. */}}
  {{- if and (or $isNeeded (eq $live.status.phase "Bound")) (not $live.metadata.deletionTimestamp) }}
    {{- $size = $live.spec.resources.requests.storage }}
    {{- /* A class cannot be removed. So a revision names it only if the earlier ones do, and not if it is the default. */}}
    {{- range $live.metadata.managedFields }}
      {{- if and (ne .manager "kube-controller-manager") (contains "f:storageClassName" (toJson .fieldsV1)) }}
        {{- $class = $live.spec.storageClassName }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- else if $isNeeded }}
  {{- if not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "") }}
    {{- $size = .Values.history.storage }}
    {{- $class = .Values.history.storageClass }}
  {{- end }}
{{- end }}
{{- with $size }}
  {{- $spec := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" .)) }}
  {{- with $class }}{{ $_ := set $spec "storageClassName" . }}{{ end }}
  {{- toJson $spec }}
{{- end }}
{{- end }}
