# See docs/guides/kubernetes.md.

image:
  # Required. No image is published: build deploy/Dockerfile and push it to your own registry.
  repository: ''
  # The default is the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Required. A Secret with the keys rootUser and rootPassword.
existingSecret: ''

# Name of the StatefulSet and the Service. The default is the release's name. Volume claims and host names contain it.
name: ''

# Nodes per pool and drives per node. Neither can change after the first start.
replicas: 1
drivesPerNode: 1
# Each further pool adds as many nodes as the first.
pools: 1

persistence:
  # Of each drive.
  size: 10Gi
  # The default is the cluster's default class.
  storageClass: ''
  # For one node with one drive: a claim to use instead of a new one.
  existingClaim: ''
  # With several drives per node, -0, -1 and so on are appended.
  mountPath: /export
  # The directory within each volume that is the drive.
  subPath: ''

# Variables of the server, such as MTS_TRUSTED_PROXIES. See docs/reference/settings.md.
environment: {}
# Secrets whose keys become variables, such as MINIO_KMS_SECRET_KEY.
environmentSecrets: []
# A Secret whose key config.env is a file of NAME=value lines.
configSecret: ''

# Buckets, policies, users, groups and access keys that exist before a pod is ready. See docs/guides/provisioning.md.
# Every pod applies them when it starts, which undoes changes by hand to what is declared here.
# Write secrets as $(env:NAME), and provide them through environmentSecrets.
apply: {}

tls:
  # A Secret with the certificate and its private key. Without one, the server uses HTTP.
  existingSecret: ''
  certificateKey: tls.crt
  privateKeyKey: tls.key
  # A Secret with CA certificates for outgoing connections and client certificates.
  caSecret: ''

service:
  type: ClusterIP
  port: 9000
  annotations: {}

# Applies to two or more nodes.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# How long a pod that is replaced or evicted keeps running while the other nodes cannot serve without it. 0: no wait.
maintenanceWaitSeconds: 86400
# An additional pause between a node's return and the replacement of the next one. Some Kubernetes versions ignore it for
# pods that start in parallel, as these do (kubernetes/kubernetes#119234).
minReadySeconds: 60

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  # A Secret whose key token holds the output of `mts admin prometheus generate`. Not needed with
  # MINIO_PROMETHEUS_AUTH_TYPE=public.
  tokenSecret: ''
  interval: 30s
  labels: {}
  tlsConfig: {}

resources:
  requests:
    cpu: 500m
    memory: 1Gi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  # Otherwise every start changes the owner of every file.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

podAnnotations: {}
nodeSelector: {}
tolerations: []
# The default prefers a different Kubernetes node for each pod.
affinity: {}
