{{- if and (include "actorcluster.hasApplicationNodes" .) .Values.applicationNodes.autoscaling.enabled }}
{{- $scaling := .Values.applicationNodes.autoscaling }}
{{- $name := print .Release.Name "-app" }}
{{- if $scaling.keda.prometheusUrl }}
{{- $matchers := list }}
{{- range $label, $value := $scaling.keda.labels }}
  {{- $matchers = append $matchers (printf "%s=%q" $label $value) }}
{{- end }}
{{- $waiting := printf "sum(actorcluster_applications_waiting{%s})" (join "," $matchers) }}
{{- $active := printf "max(actorcluster_applications_activations{%s})" (join "," $matchers) }}
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
spec:
  scaleTargetRef: { name: {{ $name }} }
  minReplicaCount: {{ $scaling.minReplicas }}
  maxReplicaCount: {{ $scaling.maxReplicas }}
  pollingInterval: 5
  triggers:
    - { type: cpu, metricType: Utilization, metadata: { value: "{{ $scaling.cpuPercent }}" } }
    # This trigger decides only between zero pods and one. It counts activations too, because no grain waits while a node runs.
    # Without the metrics it keeps a pod, because the storage nodes report an application only after its first node has attached.
    - type: prometheus
      metadata:
        serverAddress: {{ quote $scaling.keda.prometheusUrl }}
        query: {{ printf "(%s + %s > bool 0) or vector(1)" $waiting $active | quote }}
        threshold: "1"
        {{- with $scaling.keda.authModes }}
        authModes: {{ quote . }}
        {{- end }}
      {{- with $scaling.keda.authenticationRef }}
      authenticationRef: {{ toJson . }}
      {{- end }}
{{- else }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
  labels: {{- include "actorcluster.labels" . | nindent 4 }}
  # On a switch to KEDA, helm creates the ScaledObject before it deletes this object. KEDA's webhook would reject a second autoscaler.
  annotations: { validations.keda.sh/hpa-ownership: "false" }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ $name }} }
  minReplicas: {{ $scaling.minReplicas }}
  maxReplicas: {{ $scaling.maxReplicas }}
  metrics:
    - { type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: {{ $scaling.cpuPercent }} } } }
{{- end }}
{{- end }}
