apiVersion: v1
kind: Service
metadata:
  name: {{ include "mts.name" . }}
  labels:
    {{- include "mts.labels" . | nindent 4 }}
    app.kubernetes.io/component: api
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "mts.selector" . | nindent 4 }}
  ports:
    - { name: s3, port: {{ .Values.service.port }}, targetPort: s3 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mts.name" . }}-svc
  labels:
    {{- include "mts.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  # Nodes must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{- include "mts.selector" . | nindent 4 }}
  ports:
    - { name: s3, port: 9000, targetPort: s3 }
