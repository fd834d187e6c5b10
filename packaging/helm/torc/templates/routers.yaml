{{- $name := include "torc.name" . }}
{{- define "torc.routerSettings" -}}
{{- $all := contains "DualStack" (toString .Values.service.ipFamilyPolicy) | ternary "[::]" "0.0.0.0" -}}
cluster_file: /etc/torc/cluster.yaml
key_file: /keys/router.key
resp.listen: ""
resp.tls_listen: '{{ $all }}:7379'
# For cluster and Sentinel clients. They begin at the Service, and are then sent to the pods' IP addresses.
resp.cluster_listen: '{{ $all }}:7380'
# Plain clients cannot follow MOVED, and belong on port 7379. Only the previous release, 0.23, needs this line.
resp.moved: always
# The router reads these two from the Secret itself, so that it notices a new certificate.
tls-cert-file: /secrets/tls.crt
tls-key-file: /secrets/tls.key
tls-auth-clients: no
http.listen: 0.0.0.0:9379
http.remote: true
{{- end }}
{{- $settings := include "torc.routerSettings" . }}
{{- /* A router reads its settings only at its start, and Kubernetes restarts a pod only if its template changes. */}}
{{- $checksum := empty (include "torc.isPlain" .) | ternary (dict "checksum/settings" (sha256sum $settings)) dict }}
{{- $labels := include "torc.labels" (list . "router") -}}
# The routers. nodes.yaml explains the lines that both files have.
apiVersion: v1
kind: ConfigMap
{{ include "torc.metadata" (list . "-router" "router") }}
data:
  router.yaml: |
    {{- $settings | nindent 4 }}
---
apiVersion: v1
kind: Service
{{ include "torc.metadata" (list . "" "router" .Values.service.annotations) }}
spec:
  {{- if ne .Values.service.type "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  {{- range $field, $value := omit .Values.service "type" "annotations" }}
  {{- with $value }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{ $labels }}
  ports:
    - {name: resp, port: 7379}
    - {name: cluster, port: 7380}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "torc.metadata" (list . "-router" "router") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
---
apiVersion: apps/v1
kind: Deployment
{{ include "torc.metadata" (list . "-router" "router") }}
spec:
  replicas: {{ .Values.routers.count }}
  # A rollout stops a router only after its replacement is ready.
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- include "torc.podMetadata" (list . .Values.routers "router" $checksum) | nindent 4 }}
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
      automountServiceAccountToken: false
      # This covers preStop and the setting drain_timeout_ms.
      terminationGracePeriodSeconds: 30
      {{- include "torc.pod" (list . .Values.routers 738) | nindent 6 }}
      containers:
        - name: router
          {{- include "torc.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              install -m 600 /secrets/router.key /keys
              case $POD_IP in *:*)
                  set -- --set 'resp.tls_listen=[::]:7379' --set 'resp.cluster_listen=[::]:7380' \
                      --set 'http.listen=[::]:9379' "$@" ;;
              esac
              exec torc-router "$@"
            - sh
          args: [--config, /etc/torc/router.yaml, --set, id=$(POD), --set, "resp.cluster_advertise=$(POD_IP):7380"]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: resp, containerPort: 7379}
            - {name: cluster, containerPort: 7380}
            - {name: http, containerPort: 9379}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # New clients still arrive until all machines have taken the pod out of the Service.
            preStop:
              exec: {command: [sleep, "5"]}
          resources:
            {{- include "torc.resources" .Values.routers | fromJson | toYaml | nindent 12 }}
          volumeMounts:
            - {name: settings, mountPath: /etc/torc, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: keys, mountPath: /keys}
      volumes:
        - name: settings
          projected:
            sources:
              - configMap: {name: {{ $name }}-router}
              - configMap: {name: {{ $name }}-cluster}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret: {name: {{ $name }}-router}
              - secret: {name: {{ .Values.tls.secret | default (printf "%s-tls" $name) }}}
        - name: keys
          emptyDir: {medium: Memory}
