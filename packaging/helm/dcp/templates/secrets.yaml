{{- if not .Values.usersSecret }}
{{- if not .Values.users }}{{ fail "no users are defined: set users or usersSecret" }}{{ end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "dcp.users" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
data:
  {{- $lines := list }}
  {{- range $name, $password := .Values.users }}
  {{- $lines = append $lines (printf "\"%s\" \"%s\"\n" (replace "\"" "\"\"" $name) (replace "\"" "\"\"" $password)) }}
  {{- end }}
  userlist.txt: {{ join "" $lines | b64enc }}
{{- end }}
{{- if not .Values.keysSecret }}
---
{{- /* Reuse the existing keys in an upgrade, or old and new pods would reject each other. */}}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "dcp.keys" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "dcp.keys" . }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
data:
  peer.key: {{ get $old "peer.key" | default (randBytes 32 | sha256sum | b64enc) }}
  metrics-token: {{ get $old "metrics-token" | default (randAlphaNum 32 | b64enc) }}
{{- end }}
