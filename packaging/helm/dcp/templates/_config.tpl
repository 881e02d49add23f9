{{/* dcp needs up to three seconds to exit after this timeout, and must do so within its pod's grace period. */}}
{{- define "dcp.shutdownTimeout" -}}
{{ hasKey .Values.settings "shutdown_timeout" | ternary .Values.settings.shutdown_timeout (max 1 (sub .Values.shutdown.transactions 3)) }}
{{- end }}

{{- define "dcp.gracePeriod" -}}
{{ add .Values.shutdown.notice (max .Values.shutdown.transactions (add (include "dcp.shutdownTimeout" .) 3)) }}
{{- end }}

{{- define "dcp.ini" -}}
{{- if not .Values.databases }}{{ fail "databases is empty: add a database entry, for example with --set-string databases.app=host=postgres" }}{{ end }}
{{- /* Services, probes and volumes depend on these settings. */}}
{{- $fixed := dict
  "listen_addr" "*" "listen_port" 6432 "unix_socket_dir" "/run/dcp" "auth_file" "/etc/dcp/userlist.txt"
  "peer_dns_name" (printf "%s-peers" (include "dcp.name" .)) "peer_port" 6433 "peer_key_file" "/etc/dcp/peer.key"
  "shutdown_notice" .Values.shutdown.notice }}
{{- range $name, $_ := $fixed }}
{{- if hasKey $.Values.settings $name }}{{ fail (printf "settings.%s: this setting is managed by the chart" $name) }}{{ end }}
{{- end }}
{{- $defaults := dict "file_check_period" 10 "shutdown_timeout" (include "dcp.shutdownTimeout" .) }}
{{- if or .Values.settings.max_host_connections (values .Values.databases | join " " | contains "max_host_connections") }}
{{- $_ := set $defaults "peer_divide_limit" 1 }}
{{- end }}
{{- if .Values.tls.clientSecret }}
{{- $_ := merge $defaults (dict "client_tls_sslmode" "require" "client_tls_cert_file" "/etc/dcp/tls.crt" "client_tls_key_file" "/etc/dcp/tls.key") }}
{{- end }}
{{- if .Values.tls.serverCaSecret }}
{{- $_ := merge $defaults (dict "server_tls_sslmode" "verify-full" "server_tls_ca_file" "/etc/dcp/database-ca.crt") }}
{{- end }}
{{- range $name, $value := .Values.settings }}{{ $_ := set $defaults $name $value }}{{ end -}}
[databases]
{{- range $name, $entry := .Values.databases }}
{{- if regexMatch "password *=" $entry }}{{ fail (printf "databases.%s contains a password: move it to users or usersSecret" $name) }}{{ end }}
"{{ replace "\"" "\"\"" $name }}" = {{ replace "\n" " " $entry }}
{{- end }}

[pgbouncer]
{{- range $name, $value := merge $fixed $defaults }}
{{ $name }} = {{ kindIs "string" $value | ternary (toString $value | replace "\n" " ") (toJson $value) }}
{{- end }}

[web]
listen = *:8404
insecure = no-tls
{{ .Values.extraConfig }}
{{- end }}
