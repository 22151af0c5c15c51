{{- $selector := dict "matchLabels" (dict "app" .Release.Name) | toJson }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.http }}
{{- $readinessPath := .Values.http.readinessPath | default (print .Values.http.pathPrefix "/health") }}
{{- $ready := dict "path" $readinessPath "port" "http" "scheme" $scheme | toJson }}
{{- $live := dict "path" (print .Values.http.pathPrefix "/health/live") "port" "http" "scheme" $scheme | toJson }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
  annotations: { checksum/pods: {{ include "actorcluster.podChecksum" . | quote }} }
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel   # a new cluster forms only when all expected nodes are running
  selector: {{ $selector }}
  template:
    metadata:
      labels: {{ merge (dict "app" .Release.Name) (include "actorcluster.labels" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      serviceAccountName: {{ include "actorcluster.serviceAccount" . | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false   # service links would add environment variables with the same prefix as the settings
      terminationGracePeriodSeconds: 30
      securityContext: { runAsNonRoot: true, fsGroup: 1654 }
      {{- include "actorcluster.placement" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }} }
      {{- if ne .Values.zones.source "none" }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector: {{ $selector }}
      {{- end }}
      {{- if .Values.zones.kubectlImage }}
      initContainers: {{- include "actorcluster.zoneContainer" . | nindent 8 }}
      {{- end }}
      containers:
        - name: node
          image: {{ include "actorcluster.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env: {{- include "actorcluster.environment" . | nindent 12 }}
          envFrom:
            {{- include "actorcluster.items" .Values.envFrom | indent 12 }}
            {{- with .Values.backup.credentialsSecretName }}
            - { secretRef: { name: {{ quote . }} } }
            {{- end }}
          ports:
            - { name: cluster, containerPort: 4050 }
            - { name: cluster-udp, containerPort: 4050, protocol: UDP }
            - { name: http, containerPort: {{ .Values.http.port }} }
          startupProbe: { httpGet: {{ $live }}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          readinessProbe: { httpGet: {{ $ready }}, periodSeconds: 2, failureThreshold: 2 }
          livenessProbe: { httpGet: {{ $live }}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources:
            requests: { cpu: {{ quote .Values.cpuRequest }}, memory: {{ .Values.memoryGiB }}Gi }
            limits: { memory: {{ .Values.memoryGiB }}Gi }
          securityContext: {{- include "actorcluster.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if .Values.backup.claimName }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- if .Values.backup.keySecretName }}
            - { name: backup-key, mountPath: /backup-key, readOnly: true }
            {{- end }}
            {{- include "actorcluster.secretMounts" . | indent 12 }}
            {{- include "actorcluster.items" .Values.volumeMounts | indent 12 }}
      volumes:
        {{- with .Values.backup.claimName }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- if .Values.zones.kubectlImage }}
        {{- include "actorcluster.zoneVolumes" . | nindent 8 }}
        {{- end }}
        {{- with .Values.backup.keySecretName }}
        {{- include "actorcluster.backupKeyVolume" . | nindent 8 }}
        {{- end }}
        {{- include "actorcluster.secretVolumes" . | indent 8 }}
        {{- include "actorcluster.items" .Values.volumes | indent 8 }}
  # Volumes outlive a scale-down. A node that has left rejoins on its old volume, and a node with data never forms a cluster.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
