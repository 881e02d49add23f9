apiVersion: apps/v1
kind: Deployment
metadata:
  name: dcp
  labels:
    app.kubernetes.io/name: dcp
spec:
  # Remove this line if you use an autoscaler.
  replicas: 3
  # maxSurge does not count terminating pods, so wait for each to exit: shutdown_notice plus 10.
  # In session pooling, use terminationGracePeriodSeconds plus 10.
  minReadySeconds: 55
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
      # Must be at least shutdown_notice plus shutdown_timeout plus 3.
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
          startupProbe:
            httpGet:
              path: /ready
              port: web
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          # If no other pod is ready, kube-proxy uses a terminating one that passes this probe. /ready would fail.
          readinessProbe:
            httpGet:
              path: /health
              port: web
            periodSeconds: 2
            timeoutSeconds: 2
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
          # An emptyDir on disk would stop Cluster Autoscaler from removing the node.
          emptyDir:
            medium: Memory
