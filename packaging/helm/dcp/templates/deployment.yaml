{{- range $value := list "commonLabels" "podLabels" }}
{{- range $name, $_ := include "dcp.selector" $ | fromYaml }}
{{- if hasKey (get $.Values $value | default dict) $name }}{{ fail (printf "%s.%s: this label is managed by the chart" $value $name) }}{{ end }}
{{- end }}
{{- end }}
{{- $ini := include "dcp.ini" . }}
{{- /*
maxSurge does not count terminating pods, although each is a peer with a share of the limit. So a rollout waits for
one to exit before it ends the next. In session pooling, which is dcp's default, that can take the whole grace period.
Ten more seconds cover short transactions and DNS caches.
*/}}
{{- $poolsSessions := or (not .Values.settings.pool_mode) (regexMatch "(?i)pool_mode *= *'?session" $ini) }}
{{- $pace := add ($poolsSessions | ternary (include "dcp.gracePeriod" .) .Values.shutdown.notice) 10 }}
{{- if not (kindIs "invalid" .Values.minReadySeconds) }}{{ $pace = int .Values.minReadySeconds }}{{ end }}
{{- $annotations := .Values.podAnnotations }}
{{- if .Values.checksumAnnotation }}{{ $annotations = merge (dict "checksum/config" (sha256sum $ini)) ($annotations | default dict) }}{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "dcp.name" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
spec:
  {{- if not (kindIs "invalid" .Values.replicas) }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  minReadySeconds: {{ $pace }}
  progressDeadlineSeconds: {{ add $pace 600 }}
  selector:
    matchLabels: {{- include "dcp.selector" . | nindent 6 }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels: {{- include "dcp.labels" (list . .Values.podLabels) | nindent 8 }}
      annotations: {{- toYaml $annotations | nindent 8 }}
    spec:
      {{- include "dcp.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ include "dcp.gracePeriod" . }}
      {{- with include "dcp.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- $acrossNodes := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway" }}
        {{- $ownPods := dict "labelSelector" (dict "matchLabels" (include "dcp.selector" . | fromYaml)) }}
        {{- range .Values.topologySpreadConstraints | default (list $acrossNodes) }}
        - {{ hasKey . "labelSelector" | ternary . (merge dict . $ownPods) | toJson }}
        {{- end }}
      {{- with .Values.extraInitContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: dcp
          {{- include "dcp.container" . | nindent 10 }}
          env:
            - name: METRICS_TOKEN
              valueFrom:
                secretKeyRef:
                  name: {{ include "dcp.keys" . }}
                  key: metrics-token
            - name: DCP_WEB_TOKEN_PROMETHEUS
              value: viewer $(METRICS_TOKEN)
            {{- /* A pod keeps its grace period, so it must not reload a longer shutdown from dcp.ini. */}}
            - name: DCP_SHUTDOWN_NOTICE
              value: {{ quote .Values.shutdown.notice }}
            - name: DCP_SHUTDOWN_TIMEOUT
              value: {{ include "dcp.shutdownTimeout" . | quote }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: postgresql
              containerPort: 6432
            - name: peers
              containerPort: 6433
            - name: web
              containerPort: 8404
          startupProbe:
            httpGet:
              path: /ready
              port: web
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          {{- /* If no other pod is ready, kube-proxy uses a terminating one that passes this probe. /ready would fail. */}}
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
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              - configMap:
                  name: {{ include "dcp.configMap" . }}
              {{- include "dcp.secrets" . | nindent 14 }}
        - name: socket
          {{- /* An emptyDir on disk would stop Cluster Autoscaler from removing the node. */}}
          emptyDir:
            medium: Memory
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
