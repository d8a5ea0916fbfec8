{{- if .Values.serviceMonitor.tokenSecret }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "redoubt.prefix" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{ merge (include "redoubt.selector" (list .) | fromJson) .Values.serviceMonitor.labels | toJson }}
spec:
  selector: { matchLabels: {{ include "redoubt.selector" (list . "admin") }} }
  endpoints:
    - port: admin
      path: /metrics
      scheme: https
      # The alert rules and the dashboard use these labels.
      relabelings: [{ targetLabel: job, replacement: redoubt }, { targetLabel: cell, replacement: {{ quote .Release.Name }} }]
      authorization: { credentials: { name: {{ quote .Values.serviceMonitor.tokenSecret }}, key: token } }
      tlsConfig:
        {{- if .Values.admin.tlsSecret }}
        serverName: {{ .Values.admin.ingress.host | default (first .Values.admin.names) | required "admin.names: a name in the certificate of admin.tlsSecret expected" | quote }}
        {{- else }}
        serverName: {{ include "redoubt.adminName" . }}
        ca: { configMap: { name: {{ include "redoubt.prefix" . }}-authority, key: ca.crt } }
        {{- end }}
{{- if .Values.serviceMonitor.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "redoubt.prefix" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{ merge (include "redoubt.selector" (list .) | fromJson) .Values.serviceMonitor.labels | toJson }}
spec: {{- .Files.Get "rules.yaml" | nindent 2 }}
{{- end }}
{{- end }}
