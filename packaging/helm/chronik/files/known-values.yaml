# The keys of values.yaml, which templates cannot read. Any other draws a warning. Those without a list are not looked into.
image: [repository, tag, pullPolicy]
imagePullSecrets:
replicas:
allowFounding:
clusterDomain:
ipFamily:
rackLabel:
service: [annotations]
external: [addresses, type, annotations, tlsSecret]
certManager: [issuerRef]
http: [tls, authSecret]
monitoring: [podMonitor, alerts, labels]
chronikctl: [user, passwordSecret]
plugins:
restore: [enabled, from, skipDamaged]
security: [tlsSecret, clusterSecret, nodeTls, authorization, superUsers, plaintext]
config:
env:
envFrom:
extraArgs:
persistence: [size, storageClass]
resources:
podSecurityContext:
antiAffinity:
nodeSelector:
tolerations:
topologySpreadConstraints:
priorityClassName:
podAnnotations:
podLabels:
initContainers:
serviceAccountName:
extraVolumes:
extraVolumeMounts:
# Set by a parent chart.
enabled:
global:
