{{/* The names must match apps/cluster/src/runtime/configuration/helm-release.ts. */}}
{{- define "redoubt.prefix" -}}
{{- $prefix := ternary .Release.Name (printf "%s-redoubt" .Release.Name) (contains "redoubt" .Release.Name) -}}
{{- if or (gt (len $prefix) 40) (not (regexMatch "^[a-z][a-z0-9-]*$" $prefix)) -}}
{{- fail "release name: at most 32 lower-case letters, digits and hyphens expected, beginning with a letter" -}}
{{- end -}}
{{- $prefix -}}
{{- end -}}

{{- define "redoubt.roles" -}}
manager regulator master replica execution{{ if eq .Values.profile "basic" }} acceptance{{ end }}
{{- end -}}

{{/* For the whole release: (list $). For one component: (list $ ROLE). */}}
{{- define "redoubt.selector" -}}
{{- $labels := dict "app.kubernetes.io/name" "redoubt" "app.kubernetes.io/instance" (first .).Release.Name -}}
{{- range rest . }}{{ $_ := set $labels "app.kubernetes.io/component" . }}{{ end -}}
{{- toJson $labels -}}
{{- end -}}

{{/* (list $ SUFFIX) */}}
{{- define "redoubt.metadata" -}}
name: {{ include "redoubt.prefix" (first .) }}-{{ last . }}
namespace: {{ (first .).Release.Namespace }}
labels: {{ include "redoubt.selector" . }}
{{- end -}}

{{- define "redoubt.image" -}}
{{ printf "%s:%s" .Values.image.repository (toString (.Values.image.tag | default .Chart.AppVersion)) | quote }}
{{- end -}}

{{/* (list $ ROLE): the names of all pods that the component can have, as in apps/cluster/src/runtime/ports.ts. */}}
{{- define "redoubt.podNames" -}}
{{- $most := get (dict "manager" 3 "regulator" 3 "master" 14 "replica" 14 "execution" 16 "acceptance" 10) (last .) -}}
{{- $names := list -}}
{{- range $index := until $most -}}
{{- $names = append $names (printf "%s-%s-%d" (include "redoubt.prefix" (first $)) (last $) (add1 $index)) -}}
{{- end -}}
{{- join " " $names -}}
{{- end -}}

{{/* (list $ ROLE): the spec of the volume claim template. Kubernetes refuses to change it, so an existing one is kept. */}}
{{- define "redoubt.claimSpec" -}}
{{- $root := first . -}}
{{- $storage := $root.Values.storage -}}
{{- $component := get $root.Values.components (last .) -}}
{{- if not (regexMatch "^[0-9]+([.][0-9]+)?([kMGTP]|[KMGTP]i)$" (toString $component.storage)) -}}
{{- fail (printf "components.%s.storage: a size such as 20Gi expected" (last .)) -}}
{{- end -}}
{{- $size := $component.initialStorage | default $component.storage -}}
{{- /* Older kubelets do not apply fsGroup to ReadWriteOncePod volumes, so masters and regulators could not write. */ -}}
{{- $mode := ternary "ReadWriteOncePod" "ReadWriteOnce" (semverCompare ">=1.32.0-0" $root.Capabilities.KubeVersion.Version) -}}
{{- with lookup "apps/v1" "StatefulSet" $root.Release.Namespace (printf "%s-%s" (include "redoubt.prefix" $root) (last .)) -}}
{{- $spec := (first .spec.volumeClaimTemplates).spec -}}
{{- $size = $spec.resources.requests.storage -}}
{{- $mode = first $spec.accessModes -}}
{{- if ne ($storage.accessMode | default $mode) $mode -}}
{{- fail (printf "storage.accessMode: %s expected, because it cannot change after the installation" $mode) -}}
{{- end -}}
{{- if ne ($storage.className | default "") ($spec.storageClassName | default "") -}}
{{- fail (printf "storage.className: %q expected, because it cannot change after the installation" ($spec.storageClassName | default "")) -}}
{{- end -}}
{{- end -}}
accessModes: [{{ $storage.accessMode | default $mode }}]
{{- with $storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources: { requests: { storage: {{ $size }} } }
{{- end -}}

{{- define "redoubt.passwordSecret" -}}
{{ .Values.admin.passwordSecret | default (printf "%s-admin" (include "redoubt.prefix" .)) }}
{{- end -}}

{{- define "redoubt.adminName" -}}
{{ include "redoubt.prefix" . }}-admin.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The options of `redoubt up`, as in apps/cluster/src/launch/options.ts. */}}
{{- define "redoubt.options" -}}
{{- $clients := .Values.clients -}}
{{- if not (or $clients.tlsSecret $clients.trustedProxies) -}}
{{- fail "clients.tlsSecret or clients.trustedProxies expected: client keys must not cross a network unencrypted" -}}
{{- end -}}
{{- if and (or $clients.ingress.host ($clients.gateway).hostnames) (not $clients.trustedProxies) -}}
{{- fail "clients.trustedProxies: the addresses of the ingress controller or Gateway expected, or one attack blocks all of its clients" -}}
{{- end -}}
profile: {{ .Values.profile }}
{{- if kindIs "bool" .Values.drills }}
testing:
  drills: {{ .Values.drills }}
{{- end }}
{{- if .Values.application.configMap }}
application: /etc/redoubt/application
{{- else if .Values.application.folder }}
application: {{ .Values.application.folder | quote }}
{{- end }}
degrees:
  configuration-manager: {{ .Values.degrees.manager }}
  traffic-regulator: {{ .Values.degrees.regulator }}
  state-master: {{ .Values.degrees.master }}
  state-replica: {{ .Values.degrees.replica }}
  execution-server: {{ .Values.degrees.execution }}
  acceptance-test-server: {{ .Values.degrees.acceptance }}
{{- with .Values.settings }}
settings:
  {{- range $name, $value := . }}
  {{ $name }}: {{ $value | int64 | quote }}
  {{- end }}
{{- end }}
door:
  clientAddress: 0.0.0.0
  trustProxy: {{ toJson $clients.trustedProxies }}
  userIssuer: {{ toJson $clients.userIssuers }}
  {{- with $clients.publicUrl }}
  publicUrl: {{ quote . }}
  {{- end }}
  {{- range $name, $value := pick (.Values.tracing | default dict) "endpoint" "ratio" "limit" }}
  {{- if not (has $value (list "" nil)) }}
  trace{{ title $name }}: {{ toString $value | quote }}
  {{- end }}
  {{- end }}
  {{- if $clients.tlsSecret }}
  tlsCert: /etc/redoubt/clients-tls/tls.crt
  tlsKey: /etc/redoubt/clients-tls/tls.key
  {{- end }}
remote:
  address: 0.0.0.0
  names: {{ concat (list .Values.admin.ingress.host) .Values.admin.names (list (include "redoubt.adminName" .)) | compact | toJson }}
  {{- if .Values.admin.tlsSecret }}
  tlsCert: /etc/redoubt/admin-tls/tls.crt
  tlsKey: /etc/redoubt/admin-tls/tls.key
  {{- end }}
{{- end -}}

{{- define "redoubt.managerEnvironment" -}}
{{- $secret := required "database.secret: a Secret with the keys manager and auth expected" .Values.database.secret -}}
- name: REDOUBT_OPTIONS
  value: {{ include "redoubt.options" . | fromYaml | toJson | quote }}
- name: REDOUBT_DATABASE_URL_MANAGER
  valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: manager } }
- name: REDOUBT_DATABASE_URL_AUTH
  valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: auth } }
- name: REDOUBT_ADMIN_EMAIL
  value: {{ quote .Values.admin.email }}
- name: REDOUBT_ADMIN_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "redoubt.passwordSecret" . | quote }}, key: password, optional: {{ empty .Values.admin.passwordSecret }} } }
{{- if .Values.database.caSecret }}
- { name: PGSSLROOTCERT, value: /etc/redoubt/database-ca/ca.crt }
- { name: PGSSLMODE, value: verify-full }
{{- end }}
{{- end -}}

{{/* The managers' further volumes, by their folders in /etc/redoubt. */}}
{{- define "redoubt.managerVolumes" -}}
{{- range $name, $secret := dict "clients-tls" .Values.clients.tlsSecret "admin-tls" .Values.admin.tlsSecret "database-ca" .Values.database.caSecret }}
{{- if $secret }}
{{ $name }}: { secret: { secretName: {{ quote $secret }}, defaultMode: 256 } }
{{- end }}
{{- end }}
{{- with .Values.application.configMap }}
application: { configMap: { name: {{ quote . }}, optional: true } }
{{- end }}
{{- end -}}

{{/* (list $ ROLE KEY): the items of extraEnv, extraVolumes or extraVolumeMounts. The top-level ones may hold secrets, so
they never reach a pod that runs application code. */}}
{{- define "redoubt.extra" -}}
{{- $values := (first .).Values -}}
{{- $role := index . 1 -}}
{{- $key := last . -}}
{{- $shared := ternary $values dict (has $role (list "manager" "regulator")) -}}
{{- range $owner := list $shared (get $values.components $role) -}}
{{- $items := index $owner $key | default list -}}
{{- if not (kindIs "slice" $items) }}{{ fail (printf "%s: a list expected, as in a pod's spec" $key) }}{{ end -}}
{{- range $items }}
- {{ toJson . }}
{{- end -}}
{{- end -}}
{{- end -}}
