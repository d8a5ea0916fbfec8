# See docs/operate/kubernetes.md.

image:
  repository: redoubt
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

database:
  # Required: a Secret with the keys manager and auth, each the URL of an empty PostgreSQL database.
  secret: ""
  # A Secret whose key ca.crt signed the server's certificate. With it, the default sslmode is verify-full.
  caSecret: ""

# The values from here to `drills` apply to the first installation only.
application:
  # A ConfigMap with the application's source files, or their folder in the image. The default is the example bank.
  configMap: ""
  folder: ""
degrees:
  manager: 2
  regulator: 2
  master: 3
  replica: 3
  execution: 3
  # In the basic profile only.
  acceptance: 3
# optimized or basic
profile: optimized
# As `redoubt up --setting`.
settings: {}
# true or false, as `redoubt up --drills` or `--no-drills`.
drills: ~

# The client API. It needs tlsSecret or trustedProxies.
clients:
  # A Secret of the type kubernetes.io/tls.
  tlsSecret: ""
  # Addresses or networks of the proxies that may name the client, in X-Forwarded-For or with the PROXY protocol.
  trustedProxies: []
  publicUrl: ""
  # Each as ISSUER=AUDIENCE.
  userIssuers: []
  service:
    type: ClusterIP
    port: 7400
    nodePort: null
    annotations: {}
  ingress:
    # The Ingress exists if this is set.
    host: ""
    className: ""
    tlsSecret: ""
    annotations: {}
  # HTTPRoutes of the Gateway API send these host names from those Gateways to this release.
  gateway:
    hostnames: []
    parentRefs: []

# The HTTPS port of the console, the administration API and the metrics.
admin:
  email: admin@redoubt.local
  # A Secret whose key `password` is the first administrator's. By default the first manager generates one.
  passwordSecret: ""
  # Further names for the certificate.
  names: []
  # A Secret of the type kubernetes.io/tls. By default the cluster's authority issues the certificate.
  tlsSecret: ""
  service:
    type: ClusterIP
    port: 7497
    nodePort: null
    annotations: {}
  # Your ingress controller must use HTTPS towards the Service.
  ingress:
    host: ""
    className: ""
    tlsSecret: ""
    annotations: {}

serviceMonitor:
  # The ServiceMonitor exists if this is set: a Secret whose key `token` is an API token.
  tokenSecret: ""
  # Also creates a PrometheusRule with Redoubt's alert rules. One release per Prometheus needs it.
  rules: true
  labels: {}

# As the settings trace-endpoint, trace-ratio and trace-limit. See also networkPolicy.regulatorEgress.
tracing:
  endpoint: ""
  ratio: null
  limit: null
  # A Secret whose key `headers` is the value of OTEL_EXPORTER_OTLP_HEADERS.
  headersSecret: ""

# These cannot change after the installation.
storage:
  className: ""
  # The default is ReadWriteOncePod, which needs a CSI driver, and ReadWriteOnce before Kubernetes 1.32.
  accessMode: ""

# `required` keeps the pods of one component on different nodes, and so needs as many nodes as the highest degree.
antiAffinity: preferred

# Entries of env, volumes and volumeMounts for the managers and regulators, which are the pods that connect to the
# outside: for example a proxy or a certificate authority. Put a backup key under components.manager instead.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Each component also takes nodeSelector, tolerations, extraEnv, extraVolumes and extraVolumeMounts. Raising `storage`
# grows its volumes; with `helm template`, also set `initialStorage` to the size of the first installation.
components:
  manager:
    storage: 2Gi
    resources: { requests: { cpu: 100m, memory: 512Mi } }
  regulator:
    storage: 5Gi
    resources: { requests: { cpu: 100m, memory: 256Mi } }
  master:
    storage: 10Gi
    resources: { requests: { cpu: 100m, memory: 384Mi } }
  replica:
    storage: 10Gi
    resources: { requests: { cpu: 100m, memory: 256Mi } }
  execution:
    resources: { requests: { cpu: 100m, memory: 256Mi } }
  acceptance:
    resources: { requests: { cpu: 100m, memory: 256Mi } }

networkPolicy:
  enabled: true
  # NetworkPolicy peers. An empty list means every address.
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
    # Resolvers on the node, such as NodeLocal DNSCache and GKE's Cloud DNS. Like the peer above, on port 53 only.
    - ipBlock: { cidr: 169.254.0.0/16 }
  clients: []
  administrators: []
  # Further egress rules. Managers need the API server, their database, and the destinations of alerts and effects.
  managerEgress:
    - {}
  # Regulators need the issuers in clients.userIssuers, and tracing.endpoint.
  regulatorEgress: []

podAnnotations: {}
clusterDomain: cluster.local
# info or debug
logLevel: info
