{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "mts.name" . }}
{{- $monitor := .Values.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "mts.labels" . | nindent 4 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "mts.selector" . | nindent 6 }}
      app.kubernetes.io/component: api
  endpoints:
    {{- range $group, $job := dict "cluster" "minio-job" "bucket" "minio-job-bucket" }}
    - port: s3
      path: /minio/v2/metrics/{{ $group }}
      scheme: {{ include "mts.scheme" $ }}
      interval: {{ quote $monitor.interval }}
      {{- with $monitor.tokenSecret }}
      authorization:
        credentials: { name: {{ quote . }}, key: token }
      {{- end }}
      {{- with $monitor.tlsConfig }}
      tlsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
      # Every node reports on the whole cluster, so the pods are merged into one target: the Service. The alert rules
      # and the Grafana dashboard select jobs by the start of their names.
      relabelings:
        - action: replace
          targetLabel: __address__
          replacement: {{ $name }}.{{ $.Release.Namespace }}.svc:{{ $.Values.service.port }}
        - action: labeldrop
          regex: pod|container|node
        - action: replace
          targetLabel: job
          replacement: {{ $job }}-{{ $.Release.Namespace }}-{{ $name }}
    {{- end }}
{{- end }}
