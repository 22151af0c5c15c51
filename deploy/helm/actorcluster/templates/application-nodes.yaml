{{- if include "actorcluster.hasApplicationNodes" . }}
{{- $nodes := .Values.applicationNodes }}
{{- $name := print .Release.Name "-app" }}
{{- $token := include "actorcluster.applicationToken" . | fromYaml }}
{{- $selector := dict "matchLabels" (dict "app" $name) | toJson }}
{{- $readinessPath := $nodes.http.readinessPath | default (print $nodes.http.pathPrefix "/health/ready") }}
{{- $ready := dict "path" $readinessPath "port" "http" "scheme" "HTTP" | toJson }}
{{- $live := dict "path" (print $nodes.http.pathPrefix "/health/live") "port" "http" "scheme" "HTTP" | toJson }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
spec:
  {{- with include "actorcluster.applicationReplicas" . }}
  replicas: {{ . }}
  {{- end }}
  selector: {{ $selector }}
  strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 25% } }   # a pod drains only after its replacement has attached
  template:
    metadata:
      labels: {{ merge (dict "app" $name) (include "actorcluster.labels" . | fromYaml) $nodes.podLabels | toJson }}
      annotations: {{ toJson $nodes.podAnnotations }}
    spec:
      {{- with $nodes.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ include "actorcluster.applicationStopSeconds" . | add 5 }}
      securityContext: { runAsNonRoot: true }
      imagePullSecrets:
        {{- range .Values.image.pullSecrets }}
        - name: {{ quote . }}
        {{- end }}
      nodeSelector: {{ toJson $nodes.nodeSelector }}
      tolerations: {{ toJson $nodes.tolerations }}
      topologySpreadConstraints:
        - { topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {{ $selector }} }
        {{- if ne .Values.zones.source "none" }}
        - { topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {{ $selector }} }
        {{- end }}
      containers:
        - name: application
          image: {{ printf "%s:%s" $nodes.image.repository $nodes.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env: {{- include "actorcluster.applicationEnvironment" . | nindent 12 }}
          envFrom: {{- include "actorcluster.items" $nodes.envFrom | indent 12 }}
          ports:
            - { name: http, containerPort: {{ $nodes.http.port }} }
          startupProbe: { httpGet: {{ $live }}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          readinessProbe: { httpGet: {{ $ready }}, periodSeconds: 2, failureThreshold: 2 }
          livenessProbe: { httpGet: {{ $live }}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources:
            requests: { cpu: {{ quote $nodes.cpuRequest }}, memory: {{ int $nodes.memoryMiB }}Mi }
            limits: { memory: {{ int $nodes.memoryMiB }}Mi }
          securityContext: {{- include "actorcluster.containerSecurity" . | nindent 12 }}
          volumeMounts:
            {{- if $nodes.tlsSecretName }}
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- end }}
            {{- if $token }}
            - { name: actorcluster-token, mountPath: /token, readOnly: true }
            {{- end }}
            {{- include "actorcluster.items" $nodes.volumeMounts | indent 12 }}
      volumes:
        {{- with $nodes.tlsSecretName }}
        - { name: tls, secret: { secretName: {{ quote . }} } }
        {{- end }}
        {{- with $token }}
        - { name: actorcluster-token, secret: { secretName: {{ quote .name }}, items: [{ key: {{ .key }}, path: token }] } }
        {{- end }}
        {{- include "actorcluster.items" $nodes.volumes | indent 8 }}
---
# For the application's own endpoints. The storage nodes serve the cluster's API.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
spec:
  selector: { app: {{ $name }} }
  ports:
    - { name: http, port: {{ $nodes.http.port }} }
---
# Kubernetes rounds the share up, so a single pod never blocks the drain of its machine.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
spec:
  maxUnavailable: 25%
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {{ $selector }}
{{- end }}
