apiVersion: apps/v1
kind: Deployment
metadata:
  name: dcp
  labels:
    app.kubernetes.io/name: dcp
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: dcp
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: dcp
    spec:
      # Must cover shutdown_notice plus the longest transaction.
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: dcp
      containers:
        - name: dcp
          image: dcp
          ports:
            - name: postgresql
              containerPort: 6432
            - name: web
              containerPort: 8404
            - name: peers
              containerPort: 6433
          # Probe often, so that a pod that is shutting down is marked unready quickly.
          readinessProbe:
            httpGet:
              path: /ready
              port: web
            periodSeconds: 2
            failureThreshold: 1
          livenessProbe:
            httpGet:
              path: /health
              port: web
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 250m
              memory: 128Mi
            limits:
              # Three times the 128 kB that each of max_client_conn can hold in its socket.
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: configuration
              mountPath: /etc/dcp
              readOnly: true
            - name: socket
              mountPath: /run/dcp
      volumes:
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              - configMap:
                  name: dcp
              - secret:
                  name: dcp
        - name: socket
          emptyDir: {}
