{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $links := (.Files.Get "links.yaml" | fromYaml).links }}
# Denies everything but DNS. The policies below add what each component needs.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "redoubt.metadata" (list . "default") | nindent 2 }}
spec:
  podSelector: { matchLabels: {{ include "redoubt.selector" (list .) }} }
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{ protocol: UDP, port: 53 }, { protocol: TCP, port: 53 }]
      {{- with $policy.dns }}
      to: {{ toJson . }}
      {{- end }}
{{- range $role := include "redoubt.roles" . | splitList " " }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "redoubt.metadata" (list $ $role) | nindent 2 }}
spec:
  podSelector: { matchLabels: {{ include "redoubt.selector" (list $ $role) }} }
  policyTypes: [Ingress, Egress]
  ingress:
    {{- range $links }}
    {{- if eq .to $role }}
    - from: [{ podSelector: { matchLabels: {{ include "redoubt.selector" (list $ .from) }} } }]
      ports: {{ toJson .ports }}
    {{- end }}
    {{- end }}
    {{- if has $role (list "regulator" "manager") }}
    - ports: [{ port: {{ ternary 7400 7497 (eq $role "regulator") }} }]
      {{- with ternary $policy.clients $policy.administrators (eq $role "regulator") }}
      from: {{ toJson . }}
      {{- end }}
    {{- end }}
  egress:
    {{- range $links }}
    {{- if eq .from $role }}
    - to: [{ podSelector: { matchLabels: {{ include "redoubt.selector" (list $ .to) }} } }]
      ports: {{ toJson .ports }}
    {{- end }}
    {{- end }}
    {{- range get $policy (printf "%sEgress" $role) | default list }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
