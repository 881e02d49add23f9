{{- $service := .Values.service | default dict }}
{{- $type := $service.type | default "ClusterIP" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dcp.name" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- range $name, $value := pick $service "externalTrafficPolicy" "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- if $value }}
  {{ $name }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector: {{- include "dcp.selector" . | nindent 4 }}
  ports:
    - name: postgresql
      port: 6432
      targetPort: postgresql
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- if ne $type "ClusterIP" }}
---
# The web port has no TLS, so it stays inside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dcp.name" . }}-web
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
spec:
  selector: {{- include "dcp.selector" . | nindent 4 }}
  ports:
{{- end }}
    - name: web
      port: 8404
      targetPort: web
---
# A headless Service for peer discovery. It lists all pods, including those that are starting or terminating.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dcp.name" . }}-peers
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "dcp.selector" . | nindent 4 }}
  ports:
    - name: peers
      port: 6433
      targetPort: peers
