# The name that lists all pods, including those that start or finish their last transactions.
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
