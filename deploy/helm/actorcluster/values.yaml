# The number of nodes. Change it only with helm, which decommissions nodes before their pods are deleted.
replicas: 3
# The number of replicas of each partition. It is fixed when the cluster forms.
replicationFactor: 3

# The image of deploy/Dockerfile, or of an application that hosts a node. It needs no shell, and must have a numeric user other than root.
image:
  repository: actorcluster
  tag: ""   # by default, the chart's appVersion. A tag is also the nodes' ApplicationVersion, unless settings has one.
  pullPolicy: IfNotPresent
  pullSecrets: []   # names of Secrets

http:
  port: 8080       # the port of the probes and the Service; an application's web server must listen on it
  pathPrefix: ""   # /cluster for app.MapGroup("/cluster").MapActorCluster()
  # By default, the node's PREFIX/health. An application's own endpoint must include AddHealthChecks().AddActorCluster(), or a rollout can stop a majority.
  readinessPath: ""

# A node uses three quarters of this for its heap. The rest is for RocksDB and the runtime.
memoryGiB: 2
cpuRequest: 250m

storage:
  size: 10Gi      # to raise it later, see "Grow the volumes" in deploy/README.md
  className: ""   # use a class with volumeBindingMode: WaitForFirstConsumer, so that volumes follow their pods into the zones

zones:
  # auto: Kubernetes 1.35 and later label each pod with its machine's zone. Older versions need kubectlImage.
  # podLabel: a feature gate or a webhook sets the label topology.kubernetes.io/zone on each pod.
  # none: the machines have no zones.
  source: auto
  # An image with sh and kubectl, for an init container that copies the label. The chart then creates a ClusterRole that can read machines.
  kubectlImage: ""
  # DoNotSchedule keeps a pod Pending instead of crowding a zone. ScheduleAnyway only prefers an even spread.
  whenUnsatisfiable: DoNotSchedule

tokens:
  # Required: a Secret with the files of actorctl secret. It gives the nodes mutual TLS, and every caller then needs a token.
  # The nodes get only its key "secret", application nodes only "application.token", and Prometheus only "reader.token".
  secretName: ""
  # Sets Tokens, which secretName implies. It is needed with only tls.secretName, and to upgrade a release of 0.7.0 or earlier that has it.
  required: false

# Serves every caller without a token. Use it while the callers of an open cluster get their tokens (deploy/README.md).
insecure: false

tls:
  # Your own certificates, instead of those that follow from the secret.
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. The certificate needs the usages serverAuth and clientAuth.
  secretName: ""
  memberName: ""   # a DNS name in the certificate; by default, RELEASE-nodes
  http: false      # whether the standalone node's HTTP port uses TLS too, with either kind of certificate

# A PodMonitor, with which the Prometheus Operator scrapes the nodes. An application serves metrics only if it calls MapActorCluster.
podMonitor:
  enabled: false
  applicationNodes: false   # whether to scrape those too
  labels: {}                # those by which your Prometheus selects it

# The continuous backup goes to either a claim or a URL.
backup:
  claimName: ""   # an existing PersistentVolumeClaim with the access mode ReadWriteMany
  folder: ""      # the folder in that volume; by default, the release's name. A cluster that replaces a lost one needs a new folder.
  url: ""         # for example, s3://bucket/shop
  credentialsSecretName: ""   # a Secret with variables such as AWS_ACCESS_KEY_ID; not needed with a workload identity
  keySecretName: ""           # a Secret whose key "backup.key" encrypts the backup (docs/guides/encrypt-backups.md); it needs a new folder or url

serviceAccount:
  name: ""          # an existing account; by default, the chart creates one
  annotations: {}   # for a workload identity, such as eks.amazonaws.com/role-arn

# A Deployment that follows the backup into PostgreSQL (docs/guides/sql.md). It runs actorctl, as the hook below does.
mirror:
  enabled: false
  databaseSecretName: ""      # a Secret whose key "url" has a PostgreSQL URL or connection string
  credentialsSecretName: ""   # variables that can read backup.url; by default, backup.credentialsSecretName
  serviceAccountName: ""      # an existing account that can read backup.url; by default, the nodes'
  args: []                    # further options of actorctl mirror, such as --kind=order
  memoryMiB: 512
  env: []                     # further variables, in Kubernetes' format
  volumes: []                 # for example, for the file of --descriptors
  volumeMounts: []
  podLabels: {}               # for example, azure.workload.identity/use: "true"
  podAnnotations: {}
  # A PodMonitor and a PrometheusRule for the lag and rejected rows, which need the Prometheus Operator.
  alerts:
    enabled: false
    labels: {}   # those by which your Prometheus selects them

# The hook that decommissions nodes runs actorctl.
scaleDown:
  image: ""   # the image of deploy/Dockerfile, with its tag; required if image.repository is another image

# Further node settings by name (docs/reference/settings.md).
settings:
  GracePeriod: 10m   # moving a pod and its volume off a failed machine takes minutes
  # Grains can then fill the volume, instead of about a quarter of memoryGiB. An application's image must reference ActorCluster.RocksDb.
  # GrainsOn: disk

# Further variables and volumes of the container, in Kubernetes' format.
env: []
envFrom: []
volumes: []
volumeMounts: []

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []

# A Deployment of application nodes, which run your grains and have no volume. The values above then describe the storage nodes.
applicationNodes:
  enabled: false
  replicas: 2   # without autoscaling

  # The image of your application. It is pulled with image.pullPolicy and image.pullSecrets.
  image:
    repository: ""
    tag: ""   # also the nodes' ApplicationVersion, unless settings has one
  http:
    port: 8080       # the port of the probes and of the Service RELEASE-app; the application's web server must listen on it
    pathPrefix: ""   # /cluster for app.MapGroup("/cluster").MapActorCluster()
    # By default, PREFIX/health/ready. The node serves that path unless the application does, which must include AddHealthChecks().AddActorCluster().
    readinessPath: ""

  memoryMiB: 1024
  cpuRequest: 250m
  # The nodes' ShutdownTimeout. Running work gets that time when its pod stops. The pod's grace period follows from it.
  shutdownSeconds: 10

  # Required with tls.secretName: a Secret with tls.crt, tls.key and ca.crt. Its client certificate must not have the members' name.
  tlsSecretName: ""
  # A Secret whose key "token" has a token of the role application. By default, the nodes use application.token of tokens.secretName.
  tokenSecretName: ""

  autoscaling:
    enabled: false
    minReplicas: 2   # 0 needs keda.prometheusUrl
    maxReplicas: 10
    cpuPercent: 70   # the target, as a share of cpuRequest
    keda:
      # A Prometheus server that scrapes the storage nodes (podMonitor). The chart then creates a ScaledObject of KEDA instead of a HorizontalPodAutoscaler.
      prometheusUrl: ""
      # The labels that select this cluster's metrics there. One must be application, with the nodes' setting Application.
      labels: {}
      # If that server needs credentials: the name of a TriggerAuthentication, or the name and the kind ClusterTriggerAuthentication.
      authenticationRef: {}
      authModes: ""   # for example, bearer or basic; not needed with a workload identity

  serviceAccountName: ""   # an existing account; by default, the namespace's. The storage nodes' account may have access to the backup.
  # These apply only to the application nodes, which inherit none of those above.
  settings: {}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
