apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dcp.configMap" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
data:
  dcp.ini: |
    {{- include "dcp.ini" . | nindent 4 }}
