# packaging/helm/manifests.py makes this file from the Helm chart.
# The routers. nodes.yaml explains the lines that both files have.
apiVersion: v1
kind: ConfigMap
metadata:
  name: torc-router
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
data:
  router.yaml: |
    cluster_file: /etc/torc/cluster.yaml
    key_file: /keys/router.key
    resp.listen: ""
    resp.tls_listen: '0.0.0.0:7379'
    # For cluster and Sentinel clients. They begin at the Service, and are then sent to the pods' IP addresses.
    resp.cluster_listen: '0.0.0.0:7380'
    # Plain clients cannot follow MOVED, and belong on port 7379. Only the previous release, 0.23, needs this line.
    resp.moved: always
    # The router reads these two from the Secret itself, so that it notices a new certificate.
    tls-cert-file: /secrets/tls.crt
    tls-key-file: /secrets/tls.key
    tls-auth-clients: no
    http.listen: 0.0.0.0:9379
    http.remote: true
---
apiVersion: v1
kind: Service
metadata:
  name: torc
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
spec:
  selector: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
  ports:
    - {name: resp, port: 7379}
    - {name: cluster, port: 7380}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: torc-router
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: torc-router
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
spec:
  replicas: 2
  # A rollout stops a router only after its replacement is ready.
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
  template:
    metadata:
      labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: router}
      automountServiceAccountToken: false
      # This covers preStop and the setting drain_timeout_ms.
      terminationGracePeriodSeconds: 30
      # The Service of the routers would set variables that begin with TORC_.
      enableServiceLinks: false
      # Process 1 would not get SIGTERM before it has set a handler.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 738
        runAsGroup: 738
        fsGroup: 738
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: router
          image: torc
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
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
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          volumeMounts:
            - {name: settings, mountPath: /etc/torc, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: keys, mountPath: /keys}
      volumes:
        - name: settings
          projected:
            sources:
              - configMap: {name: torc-router}
              - configMap: {name: torc-cluster}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret: {name: torc-router}
              - secret: {name: torc-tls}
        - name: keys
          emptyDir: {medium: Memory}
