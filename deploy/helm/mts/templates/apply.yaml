{{- with .Values.apply }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "mts.name" $ }}-apply
  labels: {{- include "mts.labels" $ | nindent 4 }}
stringData:
  storage.json: {{ toPrettyJson . | quote }}
{{- end }}
