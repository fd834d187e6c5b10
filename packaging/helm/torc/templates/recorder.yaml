{{- $name := include "torc.name" . }}
{{- $labels := include "torc.labels" (list . "recorder") }}
{{- $history := .Values.history }}
{{- with include "torc.printedClaim" . }}
apiVersion: v1
kind: PersistentVolumeClaim
{{ include "torc.metadata" (list $ "-history" "recorder" (dict "helm.sh/resource-policy" "keep")) }}
spec: {{ . }}
---
{{- end }}
{{- if $history.enabled }}
# The recorder of the history. Only its pod reaches the archive, so restores run here too, and it has the admin key.
apiVersion: apps/v1
kind: Deployment
{{ include "torc.metadata" (list . "-recorder" "recorder") }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- include "torc.podMetadata" (list . .Values.tools "recorder") | nindent 4 }}
    spec:
      {{- with $history.serviceAccount }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      {{- include "torc.pod" (list . .Values.tools 737) | nindent 6 }}
      containers:
        - name: recorder
          {{- include "torc.container" . | nindent 10 }}
          command: [sh, -ec, 'install -m 600 /secrets/* /profile; exec torc-admin history record "$@" --yes', sh]
          args: {{ concat (list (include "torc.archive" .) "--every" $history.every "--keep" $history.keep) ($history.options | default list | toStrings) | toJson }}
          env:
            - {name: TORC_PROFILE, value: /profile}
          {{- with $history.secret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          # The pod is ready once the archive has a point, so `helm --wait` notices a wrong bucket. The probe never gives up.
          startupProbe:
            exec: {command: [torc-admin, history, list, {{ include "torc.archive" . | quote }}]}
            periodSeconds: 5
            timeoutSeconds: 60
            failureThreshold: 10000000
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: profile, mountPath: /profile}
            - {name: temporary, mountPath: /var/tmp}
            {{- if not $history.archive }}
            - {name: archive, mountPath: /var/lib/torc}
            {{- end }}
      volumes:
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ $name }}-cluster}
              - secret: {name: {{ $name }}-admin}
        - name: profile
          emptyDir: {medium: Memory}
        - name: temporary
          emptyDir: {}
        {{- if not $history.archive }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ $name }}-history}
        {{- end }}
{{- end }}
