apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "dcp.name" . }}
  labels: {{- include "dcp.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{- include "dcp.labels" . | nindent 6 }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels: {{- include "dcp.labels" . | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: {{ add .Values.shutdown.notice .Values.shutdown.transactions }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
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
            matchLabels: {{- include "dcp.labels" . | nindent 14 }}
      containers:
        - name: dcp
          image: "{{ required "image.repository is empty: set it to the repository that holds your dcp image" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          env:
            - name: METRICS_TOKEN
              valueFrom:
                secretKeyRef:
                  name: {{ include "dcp.keys" . }}
                  key: metrics-token
            - name: DCP_WEB_TOKEN_PROMETHEUS
              value: viewer $(METRICS_TOKEN)
          ports:
            - name: postgresql
              containerPort: 6432
            - name: peers
              containerPort: 6433
            - name: web
              containerPort: 8404
          readinessProbe:
            httpGet:
              path: /ready
              port: web
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet:
              path: /health
              port: web
            periodSeconds: 10
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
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
                  name: {{ include "dcp.name" . }}
              - secret:
                  name: {{ include "dcp.users" . }}
                  items: [{key: userlist.txt, path: userlist.txt}]
              - secret:
                  name: {{ include "dcp.keys" . }}
                  items: [{key: peer.key, path: peer.key}]
              {{- with .Values.tls.clientSecret }}
              - secret:
                  name: {{ . }}
                  items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
              {{- end }}
              {{- with .Values.tls.serverCaSecret }}
              - secret:
                  name: {{ . }}
                  items: [{key: ca.crt, path: database-ca.crt}]
              {{- end }}
        - name: socket
          emptyDir: {}
