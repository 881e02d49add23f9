# Requires the Prometheus Operator. Store the token under the key `token` in the Secret `dcp-metrics`:
#   kubectl create secret generic dcp-metrics --from-literal=token=TOKEN
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: dcp
  labels:
    app.kubernetes.io/name: dcp
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: dcp
  endpoints:
    - port: web
      path: /metrics
      interval: 15s
      authorization:
        type: Bearer
        credentials:
          name: dcp-metrics
          key: token
