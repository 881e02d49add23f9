apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dcp.name" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.maxUnavailable }}
  selector:
    matchLabels: {{- include "dcp.selector" . | nindent 6 }}
