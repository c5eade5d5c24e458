# docs/kubernetes.md explains these values.

# NAME below: the name of the StatefulSet, and the prefix of all other names. The default is the name of the release. A dependency
# gets RELEASE-ALIAS, or RELEASE-paddock, if the parent's objects have that name, as those of `helm create` may.
# Do not change the name after the installation: the servers would get empty volumes.
fullnameOverride: ""

# The number of servers, from 1 to 9. Lowering it stops writes for about 40 s, and can end client sessions.
replicas: 3

image:
  repository: paddock
  tag: "0.9.0"
  # Names of Secrets for the registry.
  pullSecrets: []
  # "Always", "IfNotPresent" or "Never". Empty means Kubernetes' default.
  pullPolicy: ""

# The chart obeys these global values:
#   imageRegistry                        replaces the registry of image.repository, or is put before it
#   imagePullSecrets                     are added to image.pullSecrets
#   storageClass, defaultStorageClass    apply where className is empty; an existing release keeps its classes
global: {}

# limits.memory also sets paddock.maxMemoryMiB, unless extraConfig does. A limit from a LimitRange applies too.
# From 85 % of it, servers refuse writes that add data; paddock.maxMemoryMiB=0 in extraConfig turns that off.
# Without a limit, the node's memory counts, so other pods can leave a server too little.
resources:
  requests: {cpu: 250m, memory: 512Mi}

# The ids of the servers and the backup job. Set an id to null if your platform assigns it. Helm may ignore a null in a
# parent's values.yaml; `openshift: true` leaves out all ids on any platform.
podSecurityContext:
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000

# If true, the pods name no ids, because OpenShift assigns them. "auto" looks for OpenShift's API in the cluster.
openshift: auto

# The volume of each server. Kubernetes does not allow changes after the installation.
storage:
  size: 10Gi
  className: ""

# Spreads the servers over zones: "none", "preferred" or "required".
zoneSpread: none

# These apply to the servers and to the backup jobs.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
# A podAntiAffinity replaces the default one, which prefers one server per node. The backup jobs use only the nodeAffinity.
affinity: {}
# No pod mounts an API token. The default name is NAME with `create`, and otherwise "default".
serviceAccount:
  create: false
  name: ""
  annotations: {}

# Further variables, volumes and mounts of the servers, as in a pod's spec. extraConfig can refer to a variable as $(VARIABLE).
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# "RollingUpdate" replaces one pod at a time, down to rollingUpdate.partition. With "OnDelete", you delete the pods yourself.
updateStrategy:
  type: RollingUpdate
# Lets the upgrade to this revision of the release stop a pod that the quorum needs. The refusal gives the number.
allowQuorumLossInRevision: 0

# The Service NAME, for ZooKeeper's clients.
service:
  # "ClusterIP" (the default), "NodePort" or "LoadBalancer".
  type: ""
  annotations: {}

# The leader priority of each pod, from 0 to 1000, starting with pod 0. Further pods have 1. With [10, 5], pod 0 leads while
# it is healthy, and otherwise pod 1.
leaderPriorities: []

# Each Secret has the keys tls.crt, tls.key and ca.crt, as cert-manager writes them.
tls:
  # Opens port 2281 for TLS clients, and requires TLS on the etcd port. The certificate must list the Services that clients
  # use, and *.NAME-headless.NAMESPACE.svc for etcd clients that follow the member list.
  clientSecret: ""
  # Client certificates: "need", "want" or "none".
  clientAuth: need
  # With clientSecret, you must choose. If false, only the servers and the backup job can reach port 2181, which needs the
  # NetworkPolicy. If true, clients can also connect there, without TLS or a certificate.
  allowPlaintext: null
  # TLS between servers. The certificate must list NAME-N.NAME-headless for each pod N, also for those that you will add.
  # A wildcard does not match names with only two labels.
  peerSecret: ""
  # On a running ensemble, upgrade three times: with "accept", "connect" and "require".
  peerMode: require

logins:
  # A Secret with the key jaas.conf, for SASL. It is mounted at /secrets/jaas, so it can also hold a keytab.
  jaasSecret: ""
  # A Secret with the keys digest (super:HASH) and password. It defines the super user, and backups log in with it.
  superUserSecret: ""
  # A Secret with the key session-secret, for sessionSecretFile. It keeps clients from taking over each other's sessions.
  # The pods need an fsGroup, yours or the platform's. For a running ensemble, see docs/security.md#session-passwords.
  sessionSecret: ""

# The etcd API at NAME-etcd:2379.
etcd:
  enabled: false
  service: {type: "", annotations: {}}

# Service discovery at NAME-discovery:8500 (HTTP) and :8600 (DNS). This Service includes pods that are not ready.
discovery:
  enabled: false
  service: {type: "", annotations: {}}

backup:
  enabled: false
  suspend: false
  schedule: "0 2 * * *"
  keepDays: 30
  size: 20Gi
  className: ""

networkPolicy:
  enabled: false
  # NetworkPolicy peers that may use the client ports and the metrics port. An empty list admits no pod.
  clients:
    - podSelector: {}
  monitoring:
    - namespaceSelector: {}

# Prometheus metrics on port 7000 of the pods and of NAME-headless. prometheus.podMonitor opens that port too.
metrics:
  enabled: false

# These objects need the Prometheus operator.
prometheus:
  podMonitor: false
  rules: false
  # The labels by which your Prometheus selects them.
  labels: {}

# Further zoo.cfg settings, each as key=value without spaces. The chart itself sets the members, directories and client port.
extraConfig: []
