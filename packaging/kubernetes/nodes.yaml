# packaging/helm/manifests.py makes this file from the Helm chart.
# The nodes. docs/run/kubernetes.md is the manual.
apiVersion: v1
kind: ConfigMap
metadata:
  name: torc-node
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
data:
  node.yaml: |
    dir: /var/lib/torc
    # A pod on an empty volume is a new node, and waits for `init`, `grow` or `replace`.
    format_if_empty: true
    # All IPv4 addresses. The container's command adds those of IPv6 in a pod that needs them.
    listen: tcp://*:7401
    cluster_file: /etc/torc/cluster.yaml
    key_file: /keys/cluster.key
    http.listen: 0.0.0.0:9401
    http.remote: true
---
# Gives each pod a name that outlives its IP address.
apiVersion: v1
kind: Service
metadata:
  name: torc-nodes
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
spec:
  clusterIP: None
  # A node becomes ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
  ports:
    - {name: torc, port: 7401}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: torc-node
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: torc-node
  labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
spec:
  # Apply this file with --server-side --field-manager=manifests. After a plain `kubectl apply`, applying the Helm
  # chart's StatefulSet would reset this number to 1.
  replicas: 3
  serviceName: torc-nodes
  # No node becomes ready without a majority, so the first pod must not hold up the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
    spec:
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          # DoNotSchedule is safer, but starts no pod unless the machines have this label.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: torc, app.kubernetes.io/component: node}
      automountServiceAccountToken: false
      # This covers preStop. Then a node hands its leaders over within 2 s, and writes its state to disk.
      terminationGracePeriodSeconds: 680
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: node
                app.kubernetes.io/name: torc
            topologyKey: kubernetes.io/hostname
      # The Service of the routers would set variables that begin with TORC_.
      enableServiceLinks: false
      # Process 1 would not get SIGTERM before it has set a handler.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 737
        runAsGroup: 737
        fsGroup: 737
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: node
          image: torc
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command:
            - sh
            - -ec
            - |
              # A mounted Secret belongs to root, and its group can read it. torc takes only a key with mode 0600.
              install -m 600 /secrets/cluster.key /keys
              # Probes and Services use the pod's first address. If that is of IPv4, the ports stay closed for IPv6,
              # which the network's rules may not cover.
              case $POD_IP in *:*) set -- --set 'listen=tcp://[::]:7401' --set 'http.listen=[::]:9401' "$@" ;; esac
              exec torc-shard "$@"
            - sh
          args:
            - --config
            - /etc/torc/node.yaml
            - --set
            - advertise=tcp://$(POD).torc-nodes.$(NAMESPACE).svc:7401
            - --set
            - host=$(HOST)
            - --set
            - zone=$(ZONE)
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
          ports:
            - {name: torc, containerPort: 7401}
            - {name: http, containerPort: 9401}
          # There is no liveness probe. It could kill a node that reads a long log, again and again.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # The node serves until the cluster can spare it, or for 10 minutes. Before `init`, the command fails at once.
            # --settle lets name servers forget the old address of the last pod. minReadySeconds cannot do that:
            # older versions of Kubernetes ignore it with podManagementPolicy: Parallel.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    # After an uninstall no peer comes back, so the wait ends once the nodes' Service has been gone for 30 s.
                    # The first lookup tells that from a name server that is down.
                    misses=0
                    { while [ $misses -lt 6 ]; do
                        sleep 5
                        if getent hosts kubernetes.default.svc && ! getent hosts "torc-nodes.$NAMESPACE.svc"
                        then misses=$((misses + 1))
                        else misses=0
                        fi
                    done; kill $$; } >/dev/null 2>&1 &
                    exec torc-admin ok-to-stop "tcp://$POD.torc-nodes.$NAMESPACE.svc:7401" \
                        --wait --timeout 600 --reserve --settle 35 \
                        --cluster-file /etc/torc/cluster.yaml --key-file /keys/cluster.key
          # The node takes half of the memory limit, and leaves the rest to the page cache.
          # A CPU limit would stall heartbeats.
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: "1"
              memory: 4Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/torc}
            - {name: settings, mountPath: /etc/torc, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: keys, mountPath: /keys}
      volumes:
        - name: settings
          projected:
            sources:
              - configMap: {name: torc-node}
              - configMap: {name: torc-cluster}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret: {name: torc-node}
        - name: keys
          emptyDir: {medium: Memory}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
