{{/* The parts that dcp's pods share with the pod of the configuration check. */}}

{{- define "dcp.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 2 }}
nodeSelector: {{- toYaml .Values.nodeSelector | nindent 2 }}
tolerations: {{- toYaml .Values.tolerations | nindent 2 }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  seccompProfile:
    type: RuntimeDefault
{{- end }}

{{- define "dcp.container" -}}
image: "{{ required "image.repository is empty: set it to the repository that holds your dcp image" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
resources: {{- toYaml .Values.resources | nindent 2 }}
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
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{/* The Secrets with the files of /etc/dcp. */}}
{{- define "dcp.secrets" -}}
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
{{- end }}
