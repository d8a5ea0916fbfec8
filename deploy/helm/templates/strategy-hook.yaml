{{- /*
The chart 0.1.0 left its StatefulSets with the default update strategy, whose `rollingUpdate` a server-side apply cannot
remove. This hook switches them to OnDelete. It and its rights exist only during the first upgrade from that chart.
*/}}
{{- $prefix := include "redoubt.prefix" . }}
{{- $sets := list }}
{{- range without (include "redoubt.roles" . | splitList " ") "manager" }}
{{- $set := lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" $prefix .) }}
{{- if eq (dig "spec" "updateStrategy" "type" "" $set) "RollingUpdate" }}
{{- $sets = append $sets $set.metadata.name }}
{{- end }}
{{- end }}
{{- if $sets }}
{{- $name := printf "%s-strategy" $prefix }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" $name "namespace" .Release.Namespace "annotations" $hook | toJson }}
apiVersion: v1
kind: ServiceAccount
metadata: {{ $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ $metadata }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [patch], resourceNames: {{ toJson $sets }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }} }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "1") $hook | toJson }}
spec:
  backoffLimit: 2
  template:
    # Without the release's labels, so that its NetworkPolicies do not apply.
    spec:
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ .Values.components.manager.nodeSelector | default dict | toJson }}
      tolerations: {{ .Values.components.manager.tolerations | default list | toJson }}
      securityContext: { runAsNonRoot: true, runAsUser: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: strategy
          image: {{ include "redoubt.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          resources: {{ toJson .Values.components.manager.resources }}
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          env:
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          args:
            - node
            - --input-type=module
            - --eval
            - |
              import { readFileSync } from "node:fs";
              const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
              const token = readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token", "utf8");
              for (const name of {{ toJson $sets }}) {
                const url = `https://${host}:${port}/apis/apps/v1/namespaces/{{ .Release.Namespace }}/statefulsets/${name}`;
                const response = await fetch(url, {
                  method: "PATCH",
                  headers: { authorization: `Bearer ${token}`, "content-type": "application/merge-patch+json" },
                  body: JSON.stringify({ spec: { updateStrategy: { type: "OnDelete", rollingUpdate: null } } }),
                  signal: AbortSignal.timeout(30_000),
                });
                if (!response.ok) throw new Error(`${name}: ${await response.text()}`);
              }
{{- end }}
