{{- $prefix := include "redoubt.prefix" . }}
{{- if not (has .Values.antiAffinity (list "preferred" "required")) }}
{{- fail "antiAffinity: preferred or required expected" }}
{{- end }}
{{- range $role := include "redoubt.roles" . | splitList " " }}
{{- $component := get $.Values.components $role }}
{{- $selector := include "redoubt.selector" (list $ $role) }}
{{- $isManager := eq $role "manager" }}
{{- $hasClaim := not (has $role (list "execution" "acceptance")) }}
{{- /* Where application code or the console runs, the agent is root, so that it can give that process a user of its own. */}}
{{- $hasTwoUsers := not (has $role (list "master" "regulator")) }}
{{- $volumes := ternary (include "redoubt.managerVolumes" $ | fromYaml) dict $isManager }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "redoubt.metadata" (list $ $role) | nindent 2 }}
automountServiceAccountToken: {{ $isManager }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "redoubt.metadata" (list $ $role) | nindent 2 }}
spec:
  # Safe for every t and f above 0, which can change without Helm.
  maxUnavailable: 1
  selector: { matchLabels: {{ $selector }} }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "redoubt.metadata" (list $ $role) | nindent 2 }}
  {{- if $hasClaim }}
  # The manager grows the claims to this size.
  annotations: { redoubt-storage: {{ quote $component.storage }} }
  {{- end }}
spec:
  # There is no `replicas`: the manager sets it, and an upgrade must not reset it.
  ordinals: { start: 1 }
  serviceName: {{ $prefix }}-pods
  podManagementPolicy: Parallel
  {{- if not $isManager }}
  # The manager evicts outdated pods. A rolling update would delete a ready pod while one with a lower number is unready.
  updateStrategy: { type: OnDelete }
  {{- end }}
  selector: { matchLabels: {{ $selector }} }
  template:
    metadata:
      labels: {{ $selector }}
      {{- $annotations := deepCopy ($.Values.podAnnotations | default dict) }}
      {{- if eq $role "regulator" }}
      {{- /* Regulators get these options from the manager when they start, so a change replaces them. */}}
      {{- $_ := set $annotations "redoubt-options" ((include "redoubt.options" $ | fromYaml).door | toJson | sha256sum) }}
      {{- end }}
      {{- with $annotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ $prefix }}-{{ $role }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      {{- with $.Values.image.pullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- with $component.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with $component.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      securityContext:
        seccompProfile: { type: RuntimeDefault }
        {{- if $hasTwoUsers }}
        # Stated here, it also makes the tokens readable for this user only.
        runAsUser: 0
        runAsGroup: 0
        {{- else }}
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each mount would open keys and database files to the group.
        fsGroupChangePolicy: OnRootMismatch
        {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq $.Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: {{ $selector }} } }
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: {{ $selector }} } }
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: { matchLabels: {{ $selector }} }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: {{ $selector }} }
      containers:
        - name: redoubt
          image: {{ include "redoubt.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args: [node, /opt/redoubt/dist/apps/cluster/dist/pod.js]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: REDOUBT_RELEASE
              value: {{ dict "namespace" $.Release.Namespace "prefix" $prefix "clusterDomain" $.Values.clusterDomain | toJson | quote }}
            - { name: REDOUBT_POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REDOUBT_KUBERNETES_NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: REDOUBT_JOIN_TOKEN_FILE, value: /etc/redoubt/join/token }
            - { name: REDOUBT_LOG_LEVEL, value: {{ quote $.Values.logLevel }} }
            - name: REDOUBT_AUTHORITY_PIN
              valueFrom: { configMapKeyRef: { name: {{ $prefix }}-authority, key: pin, optional: {{ $isManager }} } }
            {{- if $isManager }}
            {{- include "redoubt.managerEnvironment" $ | nindent 12 }}
            {{- end }}
            {{- if eq $role "execution" }}
            # Rounded up. Without a limit, it is what the node has.
            - { name: REDOUBT_CPU_LIMIT, valueFrom: { resourceFieldRef: { resource: limits.cpu, divisor: "1" } } }
            {{- end }}
            {{- if and (eq $role "regulator") ($.Values.tracing).headersSecret }}
            - name: OTEL_EXPORTER_OTLP_HEADERS
              valueFrom: { secretKeyRef: { name: {{ quote $.Values.tracing.headersSecret }}, key: headers } }
            {{- end }}
            {{- with include "redoubt.extra" (list $ $role "extraEnv") }}{{ trim . | nindent 12 }}{{ end }}
          startupProbe: { httpGet: { path: /healthz, port: 7499 }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 90 }
          livenessProbe: { httpGet: { path: /healthz, port: 7499 }, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: 7499 }, periodSeconds: 3, timeoutSeconds: 5, failureThreshold: 3 }
          {{- if eq $role "regulator" }}
          # Services and load balancers need a moment to stop sending clients.
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
          {{- end }}
          resources: {{ toJson $component.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              {{- if $hasTwoUsers }}
              add: [CHOWN, DAC_OVERRIDE, FOWNER, KILL, SETGID, SETUID]
              {{- end }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/redoubt }
            - { name: tmp, mountPath: /tmp }
            - { name: join, mountPath: /etc/redoubt/join, readOnly: true }
            {{- range $name, $_ := $volumes }}
            - { name: {{ $name }}, mountPath: /etc/redoubt/{{ $name }}, readOnly: true }
            {{- end }}
            {{- with include "redoubt.extra" (list $ $role "extraVolumeMounts") }}{{ trim . | nindent 12 }}{{ end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: join
          projected:
            defaultMode: 256
            sources:
              - serviceAccountToken: { path: token, audience: "redoubt:{{ $.Release.Namespace }}:{{ $prefix }}", expirationSeconds: 600 }
        {{- if not $hasClaim }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- range $name, $source := $volumes }}
        - {{ set $source "name" $name | toJson }}
        {{- end }}
        {{- with include "redoubt.extra" (list $ $role "extraVolumes") }}{{ trim . | nindent 8 }}{{ end }}
  {{- if $hasClaim }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec: {{- include "redoubt.claimSpec" (list $ $role) | nindent 8 }}
  {{- end }}
{{- end }}
