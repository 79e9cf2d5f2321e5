# Build the image with packaging/container/Containerfile, and push it to your registry.
image:
  repository: ""  # required
  tag: ""  # empty: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Pod N is node N + 1. Before you lower this, decommission the nodes that go.
replicas: 3
# Set this to false once the cluster exists. Otherwise, if you more than double it while all its nodes are down, the new nodes
# found a second cluster.
allowFounding: true

clusterDomain: cluster.local

# Further settings, as TOML. The chart's own keys cannot be repeated here; override them with `env`.
config: ""
env: []

persistence:
  size: 20Gi
  storageClass: ""  # empty: the cluster's default

# The broker derives its memory budget from the limit.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# On OpenShift, which assigns the ids itself, set this to null.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001

# "required" puts each node on another machine; "preferred" does so where it can.
antiAffinity: preferred
nodeSelector: {}
tolerations: []
podAnnotations: {}
# An existing service account, such as one that grants access to the archive's bucket. Empty: the namespace's default.
serviceAccountName: ""

# For certificates, for example.
extraVolumes: []
extraVolumeMounts: []
