{{- if .Values.metrics.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "dcp.name" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "dcp.selector" . | nindent 6 }}
  endpoints:
    - port: web
      path: /metrics
      interval: 15s
      authorization:
        type: Bearer
        credentials:
          name: {{ include "dcp.keys" . }}
          key: metrics-token
{{- end }}
