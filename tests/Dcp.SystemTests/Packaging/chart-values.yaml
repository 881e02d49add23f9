# Uses the chart's optional values, for ChartTests.
image: {repository: dcp}
databases: {app: host=postgres}
usersSecret: users
replicas: null
checksumAnnotation: true
commonLabels: {team: shop}
podLabels: {tier: data}
podAnnotations: {note: "a: b"}
configCheck:
  podLabels: {mesh: "off"}
service:
  type: LoadBalancer
  annotations: {scheme: internal}
  externalTrafficPolicy: Local
  loadBalancerClass: example.com/balancer
  loadBalancerSourceRanges: [10.0.0.0/8]
serviceAccount:
  create: true
  annotations: {role: pooler}
priorityClassName: high
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: dcp}}}
topologySpreadConstraints:
  - {maxSkew: 2, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}
extraEnv:
  - {name: DCP_AUTH_USER, valueFrom: {secretKeyRef: {name: logins, key: user}}}
extraEnvFrom:
  - configMapRef: {name: tuning}
extraVolumes:
  - {name: certificate, secret: {secretName: certificate}}
  - {name: logs, persistentVolumeClaim: {claimName: logs}}
extraVolumeMounts:
  - {name: certificate, mountPath: /etc/certificate/}
extraInitContainers:
  - {name: first, image: first}
extraContainers:
  - {name: sidecar, image: sidecar}
