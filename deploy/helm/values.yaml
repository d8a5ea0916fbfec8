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
drills: true

# The client API. It needs tlsSecret or trustedProxies.
clients:
  # A Secret of the type kubernetes.io/tls.
  tlsSecret: ""
  # Addresses or networks of the proxies that terminate TLS, such as your ingress controller.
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

# The HTTPS port of the console, the administration API and the metrics.
admin:
  email: admin@redoubt.local
  # A Secret whose key `password` is the first administrator's. By default one is generated.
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
  labels: {}

storage:
  className: ""
  # Use ReadWriteOnce if your volumes are not provided by a CSI driver.
  accessMode: ReadWriteOncePod

# `required` keeps the pods of one component on different nodes, and so needs as many nodes as the highest degree.
antiAffinity: preferred

# Each component also takes nodeSelector and tolerations.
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
  clients: []
  administrators: []
  # Further egress rules. Managers need the API server, their database, and the destinations of alerts and effects.
  managerEgress:
    - {}
  # Regulators need the issuers in clients.userIssuers.
  regulatorEgress: []

podAnnotations: {}
clusterDomain: cluster.local
# info or debug
logLevel: info
