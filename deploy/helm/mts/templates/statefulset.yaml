{{- $name := include "mts.name" . }}
{{- $nodes := mul .Values.replicas .Values.pools }}
{{- $suffixes := include "mts.driveSuffixes" . | fromJsonArray }}
{{- $scheme := include "mts.scheme" . | upper }}
{{- $secret := required "set existingSecret to a Secret with the keys rootUser and rootPassword" .Values.existingSecret }}
{{- $repository := required "set image.repository to your build of deploy/Dockerfile" .Values.image.repository }}
{{- $maintenanceWait := ternary (int64 .Values.maintenanceWaitSeconds) 0 (gt $nodes 1) }}
{{- $persistence := .Values.persistence }}
{{- if and $persistence.existingClaim (gt (mul $nodes (len $suffixes)) 1) }}
{{- fail "persistence.existingClaim is for one node with one drive; a cluster finds its claims by name" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "mts.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-svc
  replicas: {{ $nodes }}
  # No node is ready before a quorum of them runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ ternary .Values.minReadySeconds 0 (gt $nodes 1) }}
  selector:
    matchLabels: {{- include "mts.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "mts.labels" . | nindent 8 }}
      {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
      {{- with .Values.apply }}
      {{- $_ := set $annotations "checksum/apply" (toJson . | sha256sum) }}
      {{- end }}
      annotations: {{- toYaml $annotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      # A Service named minio would add variables such as MINIO_PORT, which the server reports as unknown.
      enableServiceLinks: false
      # Covers 30 s for requests in flight (MINIO_SHUTDOWN_TIMEOUT) and the cleanup of completed writes.
      # The preStop hook's wait comes before that.
      terminationGracePeriodSeconds: {{ add 60 $maintenanceWait }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "mts.selector" . | nindent 20 }}
        {{- end }}
      containers:
        - name: mts
          image: {{ printf "%s:%s" $repository (include "mts.text" (.Values.image.tag | default .Chart.AppVersion)) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - server
            - --address=:9000
            - --certs-dir=/etc/mts/certs
            {{- if .Values.apply }}
            - --apply=/etc/mts/apply/storage.json
            {{- end }}
            {{- include "mts.pools" . | nindent 12 }}
          env:
            - name: MINIO_ROOT_USER
              valueFrom:
                secretKeyRef: { name: {{ quote $secret }}, key: rootUser }
            - name: MINIO_ROOT_PASSWORD
              valueFrom:
                secretKeyRef: { name: {{ quote $secret }}, key: rootPassword }
            {{- if .Values.configSecret }}
            - name: MINIO_CONFIG_ENV_FILE
              value: /etc/mts/config/config.env
            {{- end }}
            {{- range $variable, $value := .Values.environment }}
            - name: {{ quote $variable }}
              # Kubernetes expands $(NAME) and reads $$ as $.
              value: {{ replace "$" "$$" (include "mts.text" $value) | quote }}
            {{- end }}
          {{- with .Values.environmentSecrets }}
          envFrom:
            {{- range . }}
            - secretRef: { name: {{ quote . }} }
            {{- end }}
          {{- end }}
          ports:
            - name: s3
              containerPort: 9000
          # A node gets requests, and a rolling update continues, only after the node has joined the cluster. It may wait
          # a day for its peers.
          startupProbe:
            httpGet: { path: /minio/health/cluster/read, port: s3, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 17280
          # These two ignore quorum: the loss of one erasure set must not take every node out of service.
          readinessProbe:
            httpGet: { path: /minio/health/ready, port: s3, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /minio/health/live, port: s3, scheme: {{ $scheme }} }
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
            # A node that hangs is replaced without the wait for maintenance.
            terminationGracePeriodSeconds: 60
          {{- if $maintenanceWait }}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    # Keeps the node running until the others can serve without it, as `mts ready --maintenance` does.
                    end=$(($(date +%s) + {{ $maintenanceWait }}))
                    while [ "$(date +%s)" -lt "$end" ]; do
                      response=$(curl -skI --noproxy '*' --max-time 30 '{{ lower $scheme }}://127.0.0.1:9000/minio/health/cluster?maintenance=true')
                      case "$response" in
                        *'Obstacles: layout'*) break ;;
                        'HTTP/1.1 412'*) sleep 2 ;;
                        *) break ;;
                      esac
                    done
                    # Pods that are deleted together all get their response before the first one stops.
                    sleep 5
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            {{- range $suffixes }}
            - name: export{{ . }}
              mountPath: {{ print $persistence.mountPath . | quote }}
              {{- with $persistence.subPath }}
              subPath: {{ quote . }}
              {{- end }}
            {{- end }}
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.apply }}
            - { name: apply, mountPath: /etc/mts/apply }
            {{- end }}
            {{- if .Values.configSecret }}
            - { name: config, mountPath: /etc/mts/config }
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            - { name: certificate, mountPath: /etc/mts/certs }
            {{- end }}
            {{- if .Values.tls.caSecret }}
            - { name: authorities, mountPath: /etc/mts/certs/CAs }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- if .Values.apply }}
        - name: apply
          secret: { secretName: {{ $name }}-apply }
        {{- end }}
        {{- with $persistence.existingClaim }}
        - name: export
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with .Values.configSecret }}
        - name: config
          secret: { secretName: {{ quote . }} }
        {{- end }}
        {{- with .Values.tls.existingSecret }}
        - name: certificate
          secret:
            secretName: {{ quote . }}
            items:
              - { key: {{ quote $.Values.tls.certificateKey }}, path: public.crt }
              - { key: {{ quote $.Values.tls.privateKeyKey }}, path: private.key }
        {{- end }}
        {{- with .Values.tls.caSecret }}
        - name: authorities
          secret: { secretName: {{ quote . }} }
        {{- end }}
  {{- if not $persistence.existingClaim }}
  # Kubernetes names each claim TEMPLATE-POD and reuses one that exists, such as those that MinIO's chart left.
  volumeClaimTemplates:
    {{- range $suffixes }}
    - metadata:
        name: export{{ . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote $persistence.size }}
    {{- end }}
  {{- end }}
