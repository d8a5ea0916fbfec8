{{- $prefix := include "redoubt.prefix" . }}
# The manager writes the authority's certificate and its pin here.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "redoubt.metadata" (list . "authority") | nindent 2 }}
{{- if not .Values.admin.passwordSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (include "redoubt.passwordSecret" .) }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "redoubt.metadata" (list . "admin") | nindent 2 }}
  # The login database outlasts the release.
  annotations: { helm.sh/resource-policy: keep }
data:
  password: {{ dig "data" "password" (randAlphaNum 24 | b64enc) $existing | quote }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "redoubt.metadata" (list . "manager") | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    verbs: [patch]
    resourceNames:
      {{- range include "redoubt.roles" . | splitList " " }}
      - {{ $prefix }}-{{ . }}
      {{- end }}
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [patch]
    resourceNames: [{{ $prefix }}-authority]
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
    resourceNames: [{{ $prefix }}-manager-1, {{ $prefix }}-manager-2, {{ $prefix }}-manager-3]
  # The claims of removed servers. A component's first server is never removed.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
    resourceNames:
      {{- range $role, $most := dict "manager" 3 "regulator" 3 "master" 14 "replica" 14 }}
      {{- range untilStep 2 (add1 $most | int) 1 }}
      - data-{{ $prefix }}-{{ $role }}-{{ . }}
      {{- end }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "redoubt.metadata" (list . "manager") | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $prefix }}-manager }
subjects:
  - { kind: ServiceAccount, name: {{ $prefix }}-manager, namespace: {{ .Release.Namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "redoubt:{{ .Release.Namespace }}:{{ $prefix }}"
  labels: {{ include "redoubt.selector" (list .) }}
rules:
  - { apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "redoubt:{{ .Release.Namespace }}:{{ $prefix }}"
  labels: {{ include "redoubt.selector" (list .) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "redoubt:{{ .Release.Namespace }}:{{ $prefix }}" }
subjects:
  - { kind: ServiceAccount, name: {{ $prefix }}-manager, namespace: {{ .Release.Namespace }} }
