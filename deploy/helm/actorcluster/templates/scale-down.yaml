{{- /*
A rollback runs the hooks that were rendered for its target, which could not know the later size, so every rollback runs this job.
An upgrade skips it if the StatefulSet does not shrink, so that an upgrade can repair a cluster that is down.
*/}}
{{- $hooks := list "pre-rollback" }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and $running (gt (dig "spec" "replicas" 0 $running | int) (int .Values.replicas)) }}
  {{- $hooks = append $hooks "pre-upgrade" }}
{{- end }}
{{- $seeds := list }}
{{- range until (int .Values.replicationFactor) }}
  {{- $seeds = append $seeds (printf "%s-%d.%s-nodes.%s.svc:4050" $.Release.Name . $.Release.Name $.Release.Namespace) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-scale-down
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ join "," $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 1
  ttlSecondsAfterFinished: 86400
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, fsGroup: 1654 }
      {{- include "actorcluster.placement" . | nindent 6 }}
      containers:
        - name: actorctl
          image: {{ .Values.scaleDown.image | default (include "actorcluster.image" .) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [dotnet, /opt/actorctl/actorctl.dll]
          args:
            - scale-down
            - {{ quote .Release.Name }}
            - --replicas={{ .Values.replicas }}
            - --seeds={{ join "," $seeds }}
            {{- if .Values.tls.secretName }}
            - --tls-certificate=/tls/tls.crt
            - --tls-key=/tls/tls.key
            - --tls-authority=/tls/ca.crt
            - --tls-member-name={{ include "actorcluster.memberName" . }}
            {{- end }}
            {{- if .Values.tokens.secretName }}
            - --token-file=/cluster-secret/secret
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 512Mi } }
          securityContext: {{- include "actorcluster.containerSecurity" . | nindent 12 }}
          volumeMounts: {{- include "actorcluster.secretMounts" . | indent 12 }}
      volumes: {{- include "actorcluster.secretVolumes" . | indent 8 }}
