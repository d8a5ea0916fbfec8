{{- /* The Gateway API allows 16 host names in one route. */}}
{{- range $index, $hostnames := (.Values.clients.gateway).hostnames | default list | chunk 16 }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{- include "redoubt.metadata" (list $ (printf "clients-%d" $index)) | nindent 2 }}
spec:
  parentRefs: {{ $.Values.clients.gateway.parentRefs | default nil | required "clients.gateway.parentRefs: the Gateway for these host names expected" | toJson }}
  hostnames: {{ toJson $hostnames }}
  rules:
    - backendRefs: [{ name: {{ include "redoubt.prefix" $ }}-clients, port: {{ $.Values.clients.service.port }} }]
      # Gateways name the client in X-Forwarded-For, and would pass on a Forwarded header that the client has made up.
      filters: [{ type: RequestHeaderModifier, requestHeaderModifier: { remove: [Forwarded] } }]
      timeouts: { request: 75s }
{{- end }}
