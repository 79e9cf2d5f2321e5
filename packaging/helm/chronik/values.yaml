# Build the image with the Dockerfile, and push it to your registry.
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

rollout:
  # The longest time that a deleted pod keeps serving while another node is down or catches up. Applies from three replicas.
  maxWaitSeconds: 3600
  # The one revision of the release that may stop a second pod, or remove a member. The refusal gives the number.
  forceRevision: 0

clusterDomain: cluster.local
# IPv4 or IPv6.
ipFamily: IPv4

# The label of the Kubernetes nodes that names their rack, such as topology.kubernetes.io/zone. Pods and replicas are spread over
# its values. The chart lets the pods' service account read nodes for this.
rackLabel: ""

# The bootstrap service inside Kubernetes.
service:
  annotations: {}

# Access from outside Kubernetes, with TLS and SASL: each pod gets a service of its own.
external:
  # One HOST:PORT for each pod, where clients reach its service. Empty: no access from outside.
  addresses: []
  # LoadBalancer, NodePort (PORT is the node port), or ClusterIP behind a proxy of your own.
  type: LoadBalancer
  # The networks that a LoadBalancer admits, such as [203.0.113.0/24]. Empty: all.
  loadBalancerSourceRanges: []
  # Local keeps the clients' addresses, for ACLs and the audit log. Empty: Cluster.
  externalTrafficPolicy: ""
  annotations: {}
  # A kubernetes.io/tls Secret that covers the hosts. Empty: that of `security.tlsSecret` or `certManager`.
  tlsSecret: ""

certManager:
  # Such as {kind: ClusterIssuer, name: internal}: cert-manager issues and renews the certificate, for inside and outside.
  issuerRef: {}

# Port 9644: the probes, the metrics and the status page.
http:
  # HTTPS, with the certificate of port 9093.
  tls: true
  # Names a kubernetes.io/basic-auth Secret, which all but the probes need. Empty: the chart makes NAME-http.
  authSecret: ""

# Objects of the Prometheus operator.
monitoring:
  podMonitor: false
  alerts: false
  labels: {}

# The login of `chronikctl` in a pod, for topics, groups and messages. Its other commands need none there.
chronikctl:
  user: admin
  # A Secret whose key `password` holds that user's password.
  passwordSecret: ""

# A job runs `chronikctl apply` with that login after each installation and upgrade; see docs/cluster-file.md.
apply:
  # Topics, queues, users, quotas and ACLs, as TOML. Users and ACLs need `security.authorization`.
  file: ""
  # A Secret whose key NAME the file names as password_file = "passwords/NAME".
  passwordsSecret: ""
  # The flags of `chronikctl apply`. Pruning deletes topics with their records.
  prune: false
  addPartitions: false
  setPasswords: false

# Vendors' plugins, each as {image: IMAGE, path: /PATH/NAME.so}. The image needs the program `install`. Choose them in `config`.
plugins: []

# Pod 0 founds the cluster from the archive in `config`, if its volume is empty. Turn this off once the cluster runs.
restore:
  enabled: false
  from: ""  # a cluster id, if the archive holds several
  skipDamaged: false

security:
  # Clients connect to port 9093 with TLS and SASL. This names a kubernetes.io/tls Secret whose certificate covers the
  # service and the pods, *.NAME-nodes.NAMESPACE.svc.DOMAIN. Empty: the chart makes an authority and a certificate.
  tlsSecret: ""
  # Names a Secret whose key `secret` holds the random text that admits nodes. Empty: the chart makes one.
  # With `helm template`, as in Argo CD, name both Secrets and `http.authSecret`: it would make new ones each time.
  # You may name the chart's own, NAME-tls and NAME-cluster. Like the volumes, they outlive the release.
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
# For example, three replicas for topics that ask for two: [{name: CHRONIK_CLUSTER_RAISE_TWO_REPLICAS, value: "true"}]
env: []
envFrom: []
extraArgs: []

# To change these in an installed release, follow "Volumes" in docs/kubernetes.md.
persistence:
  size: 20Gi
  storageClass: ""  # empty: the cluster's default
  # Further volumes of each pod, each with a store, such as {disk2: {size: 100Gi}}. Optional keys: `storageClass`, `class` (the
  # `storage.class` of its topics), and `config` (its plugin and that plugin's settings, as TOML).
  stores: {}

# The broker derives its memory budget from the limit.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# On OpenShift, which assigns the ids itself, set this to null. With an fsGroup, fsGroupChangePolicy defaults to OnRootMismatch.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001

# "required" puts each node on another machine, so a pod stays pending if there are too few. "preferred" lets nodes share
# a machine, whose loss can then take all replicas of a partition.
antiAffinity: required
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
initContainers: []
# An existing service account, such as one that grants access to the archive's bucket. Empty: the namespace's default.
serviceAccountName: ""

# For the credentials of the archive, for example.
extraVolumes: []
extraVolumeMounts: []
