{{- $name := include "torc.name" . }}
{{- $labels := include "torc.texts" (list (dict "app.kubernetes.io/name" $name) .Values.prometheus.labels .Values.commonLabels) }}
{{- if .Values.prometheus.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [node, router]}
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.prometheus.interval }}
      relabelings:
        # The alerts need one job for each cluster, whose name begins with torc.
        - {action: replace, targetLabel: job, replacement: torc-{{ .Release.Namespace }}-{{ $name }}}
        # A node keeps its pod's name in a restart, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.prometheus.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
spec:
  {{- .Files.Get "files/alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
