{{- $prefix := include "redoubt.prefix" . }}
# Gives each pod its DNS name. Pods must reach each other before they can be ready.
apiVersion: v1
kind: Service
metadata: {{- include "redoubt.metadata" (list . "pods") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "redoubt.selector" (list .) }}
{{- range $name := list "clients" "admin" }}
{{- $values := get $.Values $name }}
{{- $isAdmin := eq $name "admin" }}
{{- $scheme := ternary "https" "http" (or $isAdmin (not (empty $values.tlsSecret))) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redoubt.metadata" (list $ $name) | nindent 2 }}
  annotations: {{ toJson $values.service.annotations }}
spec:
  type: {{ $values.service.type }}
  {{- if and (not $isAdmin) (ne $values.service.type "ClusterIP") }}
  # Keeps the clients' addresses. Otherwise one attack would block everybody who comes through the same node.
  externalTrafficPolicy: Local
  {{- end }}
  {{- if $isAdmin }}
  selector: {{ set (include "redoubt.selector" (list $ "manager") | fromJson) "redoubt-manager" "active" | toJson }}
  {{- else }}
  selector: {{ include "redoubt.selector" (list $ "regulator") }}
  {{- end }}
  ports:
    - name: {{ $name }}
      appProtocol: {{ $scheme }}
      port: {{ $values.service.port }}
      targetPort: {{ ternary 7497 7400 $isAdmin }}
      {{- with $values.service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- with $values.ingress }}
{{- if .host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "redoubt.metadata" (list $ $name) | nindent 2 }}
  annotations: {{ toJson .annotations }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .host }}]
      {{- with .tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ $prefix }}-{{ $name }}, port: { name: {{ $name }} } } }
{{- end }}
{{- end }}
{{- end }}
