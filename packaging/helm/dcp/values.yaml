# docs/kubernetes.md explains these values.

image:
  # Required: the repository that holds your dcp image.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
imagePullSecrets: []
# For an autoscaler or kubectl scale, set this to null, or helm upgrade will conflict with them. That change itself can
# leave a running Deployment with one pod, until it is scaled again.
replicas: 3

# Required: database entries, such as app: host=postgres. They are stored in a ConfigMap, so passwords are not allowed.
databases: {}
# Users and their passwords. Alternatively, set usersSecret to an existing Secret with the key userlist.txt.
users: {}
usersSecret: ""

# Settings for [pgbouncer]. Limits apply per pod, except max_host_connections, which is divided among the pods.
settings:
  auth_type: scram-sha-256
  pool_mode: transaction
  default_pool_size: 10
  max_client_conn: 5000
  # With these values, a client that dies in a transaction holds its server connection and locks for 90 seconds.
  tcp_keepidle: 60
  tcp_keepintvl: 10
  tcp_keepcnt: 3
# Additional sections of dcp.ini, as text.
extraConfig: ""

configCheck:
  # Runs dcp check in a Job before each upgrade and rollback, and stops at an error. It cannot check the files of a
  # sidecar or of a Secret that does not exist yet.
  enabled: true
  # For the Job's pod, for example to keep out a service mesh's sidecar, with which the Job would never end.
  podLabels: {}
  podAnnotations: {}
# Replaces the pods after each change to dcp.ini. They reload the file either way.
checksumAnnotation: false

tls:
  # A Secret of type kubernetes.io/tls. Clients must then use TLS.
  clientSecret: ""
  # A Secret with the key ca.crt. dcp then verifies the database's certificate and host name.
  serverCaSecret: ""

shutdown:
  # Seconds that a terminating pod keeps serving. Set your applications' connection lifetime below this value.
  notice: 45
  # Additional seconds for open transactions to finish. dcp needs the last three to disconnect its clients and exit.
  # If you set settings.shutdown_timeout instead, give it in seconds, without a unit.
  transactions: 45
# Seconds that a rollout waits after each new pod. The previous pod should exit and leave DNS in this time. Defaults
# to shutdown.notice plus 10, and with session pooling also shutdown.transactions.
minReadySeconds: null

service:
  # NodePort and LoadBalancer expose only port 6432. The web port then moves to the internal Service NAME-web.
  type: ClusterIP
  annotations: {}
  nodePort: null
  externalTrafficPolicy: ""
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

serviceAccount:
  create: false
  # Defaults to the Deployment's name with create, and otherwise to the namespace's default account.
  name: ""
  annotations: {}
  # Mounts the account's API token. dcp does not need it, but a sidecar may.
  automount: false

# An existing Secret with peer.key (64 hexadecimal digits) and metrics-token (at least 16 characters). If empty, the
# chart generates one and keeps it across upgrades. Set it if you use a tool that only renders the chart, like Argo CD.
keysSecret: ""

metrics:
  # Creates a ServiceMonitor for the Prometheus Operator.
  serviceMonitor: false

maxUnavailable: 1
resources:
  requests:
    cpu: 250m
    memory: 128Mi
  limits:
    # Three times the 128 kB that each of max_client_conn can hold in its socket. See docs/capacity.md.
    memory: 2Gi
# Labels for all objects, and for dcp's pods. No selector uses them.
commonLabels: {}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
# Replaces the default, which prefers different nodes. A constraint without a labelSelector applies to dcp's pods.
topologySpreadConstraints: []
priorityClassName: ""

# For dcp's container. Mount volumes outside /etc/dcp, which is read-only.
extraEnv: []
extraEnvFrom: []
extraVolumeMounts: []
# For the pod. A sidecar gets SIGTERM together with dcp, so it should keep running for shutdown.notice if dcp needs it.
extraVolumes: []
extraInitContainers: []
extraContainers: []
# This example reads HBA rules from the ConfigMap dcp-hba, and the database's password from a sidecar:
#
# databases:
#   app: host=postgres user=app password_file=/run/token/password
# settings:
#   auth_type: hba
#   auth_hba_file: /etc/hba/hba.conf
# extraVolumes:
#   - {name: hba, configMap: {name: dcp-hba}}
#   - {name: token, emptyDir: {medium: Memory}}
# extraVolumeMounts:
#   - {name: hba, mountPath: /etc/hba, readOnly: true}
#   - {name: token, mountPath: /run/token, readOnly: true}
# extraContainers:
#   - name: token
#     image: REGISTRY/token-writer
#     volumeMounts: [{name: token, mountPath: /run/token}]
#     securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
