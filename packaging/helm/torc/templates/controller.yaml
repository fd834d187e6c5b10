{{- $name := include "torc.name" . }}
{{- $labels := include "torc.labels" (list . "controller") }}
{{- $metadata := include "torc.metadata" (list . "-controller" "controller") }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $makesClaim := and (include "torc.needsClaim" .) (not (include "torc.printedClaim" .)) }}
{{- $names := list $name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service) -}}
# The controller makes the Secrets, creates the cluster, and keeps it at nodes.count nodes. Helm does not own the
# Secrets, so no upgrade changes them and no uninstall deletes them.
apiVersion: v1
kind: ServiceAccount
{{ $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ $metadata }}
rules:
  # Kubernetes cannot limit `create` to some names.
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- range list "draft" "tls" "ca" "client" "admin" "router" "node" }}
      - {{ $name }}-{{ . }}
      {{- end }}
    verbs: [get]
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-draft], verbs: [delete]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-tls], verbs: [patch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-cluster, {{ $name }}-first-map], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ $name }}-node], verbs: [get, patch]}
  {{- if $makesClaim }}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [create]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [{{ $name }}-history], verbs: [get]}
  {{- end }}
  # For nodes that have left the cluster. Their names depend on the size that the cluster had before.
  - {apiGroups: [""], resources: [persistentvolumeclaims, pods], verbs: [delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-controller}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-controller, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: apps/v1
kind: Deployment
{{ $metadata }}
spec:
  replicas: 1
  # Two controllers with different counts would undo each other's steps.
  strategy: {type: Recreate}
  # Moving the data may take days, and Kubernetes must not call the rollout failed meanwhile.
  progressDeadlineSeconds: 604800
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- include "torc.podMetadata" (list . .Values.tools "controller") | nindent 4 }}
    spec:
      serviceAccountName: {{ $name }}-controller
      {{- include "torc.pod" (list . .Values.tools 737) | nindent 6 }}
      containers:
        - name: controller
          {{- include "torc.container" . | nindent 10 }}
          command: [torc-admin, kubernetes]
          args:
            - {{ $name }}
            - --count={{ .Values.nodes.count }}
            - --hosts={{ $name }}-node-#.{{ $name }}-nodes.{{ .Release.Namespace }}.svc
            - {{ printf "--names=%s" (concat $names (.Values.tls.names | default list) | join ",") | quote }}
            - --work-dir=/state
            {{- if $makesClaim }}
            - --history-size={{ include "torc.bytes" .Values.history.storage }}
            {{- with .Values.history.storageClass }}
            - {{ printf "--history-class=%s" . | quote }}
            {{- end }}
            {{- end }}
          # The pod is ready once the cluster has the wanted size, so `helm --wait` waits for that.
          readinessProbe:
            exec: {command: [test, -e, /state/ready]}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: state, mountPath: /state}
      volumes:
        - name: state
          emptyDir: {medium: Memory}
