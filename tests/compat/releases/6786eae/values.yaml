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

security:
  # Clients connect to port 9093 with TLS and SASL. This names a kubernetes.io/tls Secret whose certificate covers the
  # service and the pods, *.NAME-nodes.NAMESPACE.svc.DOMAIN. Empty: the chart makes an authority and a certificate.
  tlsSecret: ""
  # Names a Secret whose key `secret` holds the random text that admits nodes. Empty: the chart makes one.
  # Name both Secrets if you deploy with `helm template`, as Argo CD does: it would make new ones each time.
  clusterSecret: ""
  # The `tls` mode between nodes. To secure a running cluster, go through accept and prefer to required.
  nodeTls: required
  # Denies what no ACL allows.
  authorization: true
  superUsers: ["User:admin"]
  # Also serves port 9092, without TLS or authentication.
  plaintext: false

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

# For the credentials of the archive, for example.
extraVolumes: []
extraVolumeMounts: []
