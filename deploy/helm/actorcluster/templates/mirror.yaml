{{- /* With --reuse-values, a release of an earlier chart lacks these values, so each has its default here too. */}}
{{- $mirror := .Values.mirror | default dict }}
{{- if $mirror.enabled }}
{{- $name := print .Release.Name "-mirror" }}
{{- $backup := .Values.backup }}
{{- $podLabels := $mirror.podLabels | default dict }}
{{- $memory := $mirror.memoryMiB | default 512 | int }}
{{- if not (or $backup.claimName $backup.url) }}
  {{- fail "The mirror reads the continuous backup. Set backup.claimName or backup.url." }}
{{- end }}
{{- if not $mirror.databaseSecretName }}
  {{- fail "The mirror needs a database. Set mirror.databaseSecretName to a Secret whose key url has a PostgreSQL URL or connection string." }}
{{- end }}
{{- if and $mirror.credentialsSecretName (not $backup.url) }}
  {{- fail "mirror.credentialsSecretName has no use without backup.url. Remove it." }}
{{- end }}
{{- if hasKey $podLabels "app" }}
  {{- fail "mirror.podLabels.app would replace the label that selects the pod. Use another label." }}
{{- end }}
{{- range $mirror.env }}
  {{- if eq .name "ACTORCTL_MIRROR_TO" }}
    {{- fail "mirror.env would replace the database. Use mirror.databaseSecretName." }}
  {{- end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
spec:
  replicas: 1   # during a rollout, the new pod waits until the old one has released the database
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata:
      labels: {{ merge (dict "app" $name) (include "actorcluster.labels" . | fromYaml) $podLabels | toJson }}
      annotations: {{ $mirror.podAnnotations | default dict | toJson }}
    spec:
      serviceAccountName: {{ $mirror.serviceAccountName | default (include "actorcluster.serviceAccount" .) | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if $backup.keySecretName }}
      securityContext: { runAsNonRoot: true, fsGroup: 1654 }   # the group that can read both the backup and its key
      {{- else }}
      securityContext: { runAsNonRoot: true, supplementalGroups: [1654] }   # the group with which the nodes write the backup
      {{- end }}
      {{- include "actorcluster.placement" . | nindent 6 }}
      containers:
        - name: mirror
          image: {{ .Values.scaleDown.image | default (include "actorcluster.image" .) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [dotnet, /opt/actorctl/actorctl.dll]
          args:
            - mirror
            - {{ $backup.url | default (printf "/backups/%s" ($backup.folder | default .Release.Name)) | quote }}
            - --http=[::]:8080
            {{- include "actorcluster.items" $mirror.args | indent 12 }}
          env:
            - { name: ACTORCTL_MIRROR_TO, valueFrom: { secretKeyRef: { name: {{ quote $mirror.databaseSecretName }}, key: url } } }
            {{- if $backup.keySecretName }}
            - { name: ACTORCTL_BACKUP_KEY, value: /backup-key/backup.key }
            {{- end }}
            {{- with $mirror.env }}
            {{- include "actorcluster.items" . | indent 12 }}
            {{- end }}
          envFrom:
            {{- with $mirror.credentialsSecretName | default $backup.credentialsSecretName }}
            - { secretRef: { name: {{ quote . }} } }
            {{- end }}
          ports:
            - { name: http, containerPort: 8080 }
          # No probe uses /health, because a restart would not end an outage of the database, and would begin a first load again.
          readinessProbe: { httpGet: { path: /metrics, port: http }, periodSeconds: 5 }
          terminationMessagePolicy: FallbackToLogsOnError
          resources: { requests: { cpu: 100m, memory: {{ $memory }}Mi }, limits: { memory: {{ $memory }}Mi } }
          securityContext: {{- include "actorcluster.containerSecurity" . | nindent 12 }}
          volumeMounts:
            {{- if $backup.claimName }}
            - { name: backups, mountPath: /backups, readOnly: true }
            {{- end }}
            {{- if $backup.keySecretName }}
            - { name: backup-key, mountPath: /backup-key, readOnly: true }
            {{- end }}
            {{- include "actorcluster.items" $mirror.volumeMounts | indent 12 }}
      volumes:
        {{- with $backup.claimName }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }}, readOnly: true } }
        {{- end }}
        {{- with $backup.keySecretName }}
        {{- include "actorcluster.backupKeyVolume" . | nindent 8 }}
        {{- end }}
        {{- include "actorcluster.items" $mirror.volumes | indent 8 }}
{{- $alerts := $mirror.alerts | default dict }}
{{- if $alerts.enabled }}
{{- $labels := merge (include "actorcluster.labels" . | fromYaml) ($alerts.labels | default dict) | toJson }}
{{- $pods := printf "{namespace=%q,pod=~\"%s-.+\"}" .Release.Namespace $name }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector: { matchLabels: { app: {{ $name }} } }
  podMetricsEndpoints: [{ port: http }]
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  groups:
    - name: {{ $name }}
      rules:
        - alert: ActorClusterMirrorBehind
          expr: {{ printf "actorcluster_mirror_lag_seconds%s > 60 or absent(actorcluster_mirror_lag_seconds%s)" $pods $pods | quote }}
          for: 5m
          labels: { severity: warning }
          annotations: { summary: The SQL mirror is behind or does not run. Its log names the cause. }
        - alert: ActorClusterMirrorRejectsRows
          expr: {{ printf "actorcluster_mirror_rejected%s > 0" $pods | quote }}
          labels: { severity: warning }
          annotations: { summary: The SQL mirror lacks rows. The table mirror_rejected has the reasons. }
{{- end }}
{{- end }}
