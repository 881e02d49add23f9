{{- /*
A changed ConfigMap starts no pod, so nothing else would notice an invalid one until a pod fails to start. This hook
checks a copy before Helm changes anything. At that time, Secrets of the same upgrade are missing and no sidecar runs.
So every reference here is optional, and volumes other than Secrets and ConfigMaps are empty.
*/}}
{{- $check := .Values.configCheck | default dict }}
{{- if dig "enabled" true $check }}
{{- $name := printf "%s-check" (include "dcp.name" .) }}
{{- $optional := dict "optional" true }}
{{- $secrets := list }}
{{- $paths := list }}
{{- range include "dcp.secrets" . | fromYamlArray }}
{{- $secrets = append $secrets (dict "secret" (merge .secret $optional)) }}
{{- range .secret.items }}{{ $paths = append $paths (printf "/etc/dcp/%s" .path) }}{{ end }}
{{- end }}
{{- range .Values.extraVolumeMounts }}{{ $paths = append $paths (clean .mountPath) }}{{ end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
data:
  dcp.ini: |
    {{- include "dcp.ini" . | nindent 4 }}
  check.sh: |
    {{- .Files.Get "check.sh" | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "dcp.labels" (list .) | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      {{- /* With the selector's name, this pod would become a peer. */}}
      labels: {{- include "dcp.labels" (list . (dict "app.kubernetes.io/name" "dcp-check") $check.podLabels) | nindent 8 }}
      {{- with $check.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "dcp.pod" . | nindent 6 }}
      restartPolicy: Never
      {{- /* An account that the chart creates may not exist yet. */}}
      {{- if and (.Values.serviceAccount).name (not (.Values.serviceAccount).create) }}
      serviceAccountName: {{ quote .Values.serviceAccount.name }}
      {{- end }}
      automountServiceAccountToken: false
      {{- /* An anti-affinity to dcp's pods could leave no node for this one. */}}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      containers:
        - name: check
          {{- include "dcp.container" . | nindent 10 }}
          command: [/bin/sh, /etc/dcp/check.sh]
          args: {{ toJson $paths }}
          env:
            - name: DCP_WEB_TOKEN_PROMETHEUS
              value: viewer only-for-the-configuration-check
            {{- range deepCopy (.Values.extraEnv | default list) }}
            {{- range pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- range deepCopy . }}
            {{- range pick . "secretRef" "configMapRef" }}{{ $_ := set . "optional" true }}{{ end }}
            - {{ toJson . }}
            {{- end }}
          {{- end }}
      volumes:
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              - configMap:
                  name: {{ $name }}
              {{- toYaml $secrets | nindent 14 }}
        - name: socket
          emptyDir: {}
        {{- range deepCopy (.Values.extraVolumes | default list) }}
        {{- with .secret | default .configMap }}{{ $_ := set . "optional" true }}{{ end }}
        - {{ or .secret .configMap | empty | ternary (dict "name" .name "emptyDir" dict) . | toJson }}
        {{- end }}
{{- end }}
