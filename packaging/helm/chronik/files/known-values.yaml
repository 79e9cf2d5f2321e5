# The type of each value, for templates/_values.tpl. Any other key is an error.
# [TYPE] is a list, and "*" stands for all other keys of a map. Kubernetes checks the values of type `any`.
# A `string` that is false or 0 counts as not set; a `text` takes them literally.
image: {repository: string, tag: tag, pullPolicy: string}
imagePullSecrets: [{name: string}]
replicas: count
allowFounding: boolean
rollout: {maxWaitSeconds: count, forceRevision: count}
clusterDomain: string
ipFamily: string
rackLabel: string
service: {annotations: {"*": text}}
external:
  addresses: [text]
  type: string
  loadBalancerSourceRanges: [text]
  externalTrafficPolicy: string
  annotations: {"*": text}
  tlsSecret: string
certManager: {issuerRef: {"*": text}}
http: {tls: boolean, authSecret: string}
monitoring: {podMonitor: boolean, alerts: boolean, labels: {"*": text}}
chronikctl: {user: string, passwordSecret: string}
apply: {file: string, passwordsSecret: string, prune: boolean, addPartitions: boolean, setPasswords: boolean}
plugins: [{image: string, path: string}]
restore: {enabled: boolean, from: string, skipDamaged: boolean}
security:
  tlsSecret: string
  clusterSecret: string
  nodeTls: string
  authorization: boolean
  superUsers: [text]
  plaintext: boolean
config: string
env: [{name: string, value: text, valueFrom: any}]
envFrom: [any]
extraArgs: [text]
persistence:
  size: string
  storageClass: string
  stores: {"*": {size: string, storageClass: string, class: string, config: string}}
resources: {"*": any}
podSecurityContext: {"*": any}
antiAffinity: string
nodeSelector: {"*": text}
tolerations: [any]
topologySpreadConstraints: [any]
priorityClassName: string
podAnnotations: {"*": text}
podLabels: {"*": text}
initContainers: [any]
serviceAccountName: string
extraVolumes: [any]
extraVolumeMounts: [any]
# Set by a parent chart.
enabled: any
global: any
