# A headless Service for peer discovery. It lists all pods, including those that are starting or terminating.
apiVersion: v1
kind: Service
metadata:
  name: dcp-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: dcp
  ports:
    - name: peers
      port: 6433
      targetPort: peers
