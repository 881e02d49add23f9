apiVersion: v1
kind: Service
metadata:
  name: {{ include "dcp.name" . }}
  labels: {{- include "dcp.labels" . | nindent 4 }}
spec:
  selector: {{- include "dcp.labels" . | nindent 4 }}
  ports:
    - name: postgresql
      port: 6432
      targetPort: postgresql
    - name: web
      port: 8404
      targetPort: web
---
# A headless Service for peer discovery. It lists all pods, including those that are starting or terminating.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dcp.name" . }}-peers
  labels: {{- include "dcp.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "dcp.labels" . | nindent 4 }}
  ports:
    - name: peers
      port: 6433
      targetPort: peers
