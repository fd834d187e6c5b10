# docs/run/kubernetes.md is the guide to this chart.

# Required: an image that was built from packaging/Containerfile, such as registry.example.org/torc:0.24.0.
# Or its parts: {registry, repository, tag, digest, pullPolicy}. The tag is the chart's version by default.
image:
# Empty: Kubernetes chooses by the image's tag.
imagePullPolicy: ""
# Such as [{name: my-registry}].
imagePullSecrets: []

# The names of all objects begin with RELEASE-torc. The first of these replaces `torc`, and the second all of that.
# Choose them before the install: other names make another, empty cluster.
nameOverride: ""
fullnameOverride: ""

# For the chart's objects and pods. The controller makes the Secrets, which get neither.
commonLabels: {}
commonAnnotations: {}

# For all pods. `nodes`, `routers` and `tools` take these six too. Their maps of texts add to these, and their other
# values replace these.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

# Nodes store the data.
nodes:
  # At least 3. After a change, the controller grows or shrinks the cluster while it serves.
  count: 3
  # A request. There is no limit, because a throttled node would miss heartbeats.
  cpu: "1"
  # The pod's request and limit, at least 512Mi. The node takes half, and leaves the rest to the page cache.
  memory: 4Gi
  # Kubernetes's own form, which goes before `cpu` and `memory`.
  resources: {}
  # The size and the class of each node's volume. Kubernetes lets nobody change these two after the install.
  storage: 50Gi
  # Empty: the default class.
  storageClass: ""
  # false lets nodes share a machine. That is for trials: the loss of that machine can then lose data.
  onePerMachine: true
  nodeSelector: {}
  tolerations: []

# Routers serve the Redis clients.
routers:
  count: 2
  cpu: "1"
  # The pod's request and limit, at least 512Mi. The router takes half.
  memory: 2Gi
  resources: {}
  nodeSelector: {}
  tolerations: []

# The pods of torc-admin: the one for `kubectl exec`, the controller and the recorder.
tools:
  nodeSelector: {}
  tolerations: []

# The Service in front of the routers.
service:
  # ClusterIP, NodePort or LoadBalancer. Add the name or address by which clients reach it to tls.names.
  type: ClusterIP
  # Empty, or PreferDualStack for an address of each family.
  ipFamilyPolicy: ""
  annotations: {}
  # As in the Service's spec.
  loadBalancerSourceRanges: []
  loadBalancerClass: ""
  externalTrafficPolicy: ""

tls:
  # Further names and IP addresses for the routers' certificate. It has the names of the Service in any case.
  names: []
  # A Secret of your own with tls.crt and tls.key, such as one of cert-manager. Empty: the controller issues the
  # certificate, and renews it.
  secret: ""

# A history gives you point-in-time recovery.
history:
  enabled: false
  # The time between two restore points, and how long they are kept, or `forever`.
  every: 1s
  keep: 7d
  # Empty: the archive is on a volume, which `helm uninstall` keeps. Or s3://BUCKET/PREFIX.
  archive: ""
  # The size and class with which that volume is made.
  storage: 100Gi
  storageClass: ""
  # For S3: a Secret whose keys become variables, such as AWS_ACCESS_KEY_ID and AWS_ENDPOINT_URL.
  secret: ""
  # For S3: a ServiceAccount of your own, to which your cloud gives a web identity.
  serviceAccount: ""
  # Further options of `torc-admin history record`, such as [--shorten-keep].
  options: []

# These need the custom resources of the Prometheus Operator.
prometheus:
  # A PodMonitor that scrapes all nodes and routers as the job torc-NAMESPACE-NAME.
  podMonitor: false
  # A PrometheusRule with torc's alerts. They cover all clusters, so one release per Prometheus is enough.
  rules: false
  interval: 10s
  # The labels by which your Prometheus selects the two, such as {release: kube-prometheus-stack}.
  labels: {}
