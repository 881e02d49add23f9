# docs/kubernetes.md explains these values.

image:
  # Required: the place to which you have pushed the image.
  repository: ""
  # The chart's version if empty.
  tag: ""
imagePullSecrets: []
replicas: 3

# Required: entries of [databases], such as app: host=postgres. They go to a ConfigMap, so they cannot have passwords.
databases: {}
# Users and their passwords. Or name a Secret with the key userlist.txt in usersSecret.
users: {}
usersSecret: ""

# Settings of [pgbouncer]. Limits count for each pod, except max_host_connections, which the pods divide.
settings:
  auth_type: scram-sha-256
  pool_mode: transaction
  default_pool_size: 10
  max_client_conn: 5000
  # A client that vanishes in a transaction keeps its server and its locks for 90 seconds with these values.
  tcp_keepidle: 60
  tcp_keepintvl: 10
  tcp_keepcnt: 3
  tcp_user_timeout: 90000
# Further sections of dcp.ini, as text.
extraConfig: ""

tls:
  # A Secret of type kubernetes.io/tls. Clients must then use TLS.
  clientSecret: ""
  # A Secret with the key ca.crt. dcp then verifies the database's certificate and name.
  serverCaSecret: ""

shutdown:
  # Seconds for which a pod keeps serving after it was told to end. Give your applications' pools a shorter lifetime.
  notice: 45
  # Seconds after that for running transactions.
  transactions: 45

# A Secret with peer.key (64 hexadecimal digits) and metrics-token (16 characters or more). If empty, the chart makes
# one and keeps it in upgrades. Tools that only render the chart, such as Argo CD, need your own.
keysSecret: ""

metrics:
  # For the Prometheus operator.
  serviceMonitor: false

maxUnavailable: 1
resources:
  requests:
    cpu: 250m
    memory: 128Mi
  limits:
    memory: 512Mi
podAnnotations: {}
nodeSelector: {}
tolerations: []
