{{/* Truncated to leave room for suffixes such as -peers. */}}
{{- define "dcp.name" -}}
{{ ternary .Release.Name (printf "%s-dcp" .Release.Name) (contains "dcp" .Release.Name) | trunc 57 | trimSuffix "-" }}
{{- end }}

{{- define "dcp.labels" -}}
app.kubernetes.io/name: dcp
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "dcp.keys" -}}
{{ .Values.keysSecret | default (printf "%s-keys" (include "dcp.name" .)) }}
{{- end }}

{{- define "dcp.users" -}}
{{ .Values.usersSecret | default (printf "%s-users" (include "dcp.name" .)) }}
{{- end }}
