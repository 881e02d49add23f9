# docs/kubernetes.md explains these values.

image:
  # Required: the repository that holds your dcp image.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
imagePullSecrets: []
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
  tcp_user_timeout: 90000
# Additional sections of dcp.ini, as text.
extraConfig: ""

tls:
  # A Secret of type kubernetes.io/tls. Clients must then use TLS.
  clientSecret: ""
  # A Secret with the key ca.crt. dcp then verifies the database's certificate and host name.
  serverCaSecret: ""

shutdown:
  # Seconds that a terminating pod keeps serving. Set your applications' connection lifetime below this value.
  notice: 45
  # Additional seconds for open transactions to finish.
  transactions: 45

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
podAnnotations: {}
nodeSelector: {}
tolerations: []
