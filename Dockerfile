# The image for the Helm chart (docs/operate/kubernetes.md):
#   npm run package && docker build -t redoubt:0.5.0 .

# Debian 12 with Node.js and npm. Masters' volumes need the same major version of PostgreSQL for as long as they exist.
ARG BASE_IMAGE=docker.io/library/node:26-bookworm-slim
FROM ${BASE_IMAGE}

RUN mkdir -p /etc/postgresql-common \
 && echo "create_main_cluster = false" > /etc/postgresql-common/createcluster.conf \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ca-certificates postgresql-15 tini \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /etc/ssl/private/* \
 && useradd --uid 10001 --user-group --no-create-home redoubt \
 && install -d -o redoubt -g redoubt /var/lib/redoubt

# The optional dependencies are the npm builds of PostgreSQL. Applications import the package by its name.
ADD redoubt-0.5.0.tgz /opt/
RUN mv /opt/package /opt/redoubt && cd /opt/redoubt \
 && npm pkg delete optionalDependencies \
 && npm install --omit=dev --ignore-scripts --no-audit --no-fund --cache /tmp/npm \
 && rm -rf /tmp/npm \
 && mkdir /opt/node_modules && ln -s ../redoubt /opt/node_modules/redoubt \
 && ln -s /opt/redoubt/apps/cli/bin/redoubt.mjs /usr/local/bin/redoubt

ENV REDOUBT_DATA=/var/lib/redoubt REDOUBT_POSTGRES=/usr/lib/postgresql/15/bin
USER 10001:10001
ENTRYPOINT ["/usr/bin/tini", "--"]
CMD ["redoubt", "--help"]
