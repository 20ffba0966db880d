{{- define "mts.name" -}}
{{ .Values.name | default .Release.Name }}
{{- end }}

{{- define "mts.selector" -}}
app.kubernetes.io/name: mts
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "mts.labels" -}}
{{ include "mts.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "mts.scheme" -}}
{{ if .Values.tls.existingSecret }}https{{ else }}http{{ end }}
{{- end }}

{{/* What each drive of a node appends to the volume name and the mount path, as a JSON array. */}}
{{- define "mts.driveSuffixes" -}}
{{- $suffixes := list }}
{{- range until (int .Values.drivesPerNode) }}
{{- $suffixes = append $suffixes (printf "-%d" .) }}
{{- end }}
{{- ternary (list "") $suffixes (eq (len $suffixes) 1) | toJson }}
{{- end }}

{{/*
One server argument per pool, as a YAML list. The drives record these arguments, so they are spelled as in a release of
MinIO's chart, without a port or the cluster domain.
*/}}
{{- define "mts.pools" -}}
{{- $name := include "mts.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $drives := .Values.persistence.mountPath }}
{{- if gt (int .Values.drivesPerNode) 1 }}
{{- $drives = printf "%s-{0...%d}" $drives (sub .Values.drivesPerNode 1) }}
{{- end }}
{{- $pools := list }}
{{- if gt $replicas 1 }}
{{- range until (int .Values.pools) }}
{{- $first := mul . $replicas }}
{{- $hosts := printf "%s-{%d...%d}.%s-svc.%s.svc" $name $first (add $first $replicas -1) $name $.Release.Namespace }}
{{- $pools = append $pools (printf "%s://%s%s" (include "mts.scheme" $) $hosts $drives) }}
{{- end }}
{{- else if gt (int .Values.pools) 1 }}
{{- fail "several pools need at least 2 replicas each" }}
{{- else }}
{{- $pools = list $drives }}
{{- end }}
{{- toYaml $pools }}
{{- end }}

{{/* A scalar as text. toString would write a large number with an exponent. */}}
{{- define "mts.text" -}}
{{- if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end -}}
{{- end }}
