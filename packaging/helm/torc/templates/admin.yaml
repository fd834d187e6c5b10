{{- $name := include "torc.name" . }}
{{- $labels := include "torc.labels" (list . "admin") -}}
# A pod in which `kubectl exec` runs torc-admin. It claims no volume, so it can start on any machine when others fail.
apiVersion: apps/v1
kind: Deployment
{{ include "torc.metadata" (list . "-admin" "admin") }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- include "torc.podMetadata" (list . .Values.tools "admin") | nindent 4 }}
    spec:
      automountServiceAccountToken: false
      {{- include "torc.pod" (list . .Values.tools 737) | nindent 6 }}
      containers:
        - name: admin
          {{- include "torc.container" . | nindent 10 }}
          command: [sh, -ec, 'install -m 600 /secrets/* /profile; touch /profile/.ready; exec sleep infinity']
          env:
            - {name: TORC_PROFILE, value: /profile}
          readinessProbe:
            exec: {command: [test, -e, /profile/.ready]}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: profile, mountPath: /profile}
            - {name: temporary, mountPath: /var/tmp}
      volumes:
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ $name }}-cluster}
              - configMap: {name: {{ $name }}-first-map, optional: true}
              - secret: {name: {{ $name }}-admin}
              - secret: {name: {{ $name }}-client, optional: true}
              - secret: {name: {{ $name }}-node}
              - secret: {name: {{ $name }}-router}
        - name: profile
          emptyDir: {medium: Memory}
        # Backups to S3, restores and imports keep large files here, so it is on the disk.
        - name: temporary
          emptyDir: {}
