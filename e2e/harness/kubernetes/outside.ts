/** What an operator provides beside Kubernetes: PostgreSQL with TLS, and a load balancer in front of the node ports. */
import { until } from "../wait.ts";
import { nodeAddress, NODES, OUTSIDE } from "./control-plane.ts";
import { inside, script, writeInside } from "./sandbox.ts";
import { WORK_FOLDER } from "./tools.ts";

export const CLIENTS = { port: 7400, nodePort: 30_400 };
export const ADMIN = { port: 7497, nodePort: 30_497 };
const PASSWORD = "test-only";

const PROGRAMS = `bin=$(dirname "$(ls /usr/lib/postgresql/*/bin/initdb ${WORK_FOLDER}/deb/usr/lib/postgresql/*/bin/initdb | tail -1)")`;

const servers = (port: number): string =>
  NODES.map((node) => `server n${node} ${nodeAddress(node)}:${port}`).join("\n");

const HAPROXY = `
  global
    maxconn 400
  defaults
    timeout connect 2s
    timeout client 120s
    timeout server 120s
    retries 3
    option redispatch 1
  listen clients
    mode http
    bind 0.0.0.0:${CLIENTS.port}
    option forwardfor
    option httpchk GET /readyz
    timeout check 5s
    default-server ssl ca-file ca.crt verifyhost api.test.invalid check inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
    ${servers(CLIENTS.nodePort)}
  listen admin
    mode tcp
    bind 0.0.0.0:${ADMIN.port}
    ${servers(ADMIN.nodePort)}
`;

const sql = (statements: string): Promise<string> =>
  inside(script(`${PROGRAMS}; "$bin/psql" -Xq -v ON_ERROR_STOP=1 -h 127.0.0.1 -U postgres`), { input: statements });

export async function startOutside(): Promise<void> {
  writeInside("haproxy.cfg", HAPROXY);
  await inside(
    script(`${PROGRAMS}
      as="setpriv --reuid 65534 --regid 65534 --clear-groups"
      install -d -o 65534 postgres; $as "$bin/initdb" -D postgres -U postgres -A trust -E UTF8 --no-sync
      install -o 65534 -m 600 admin.key postgres/server.key; install -o 65534 admin.crt postgres/server.crt
      echo "hostssl all redoubt all scram-sha-256" >> postgres/pg_hba.conf
      daemon postgres $as "$bin/postgres" -D postgres -h 0.0.0.0 -k "" -c ssl=on
      daemon haproxy haproxy -db -f haproxy.cfg`),
  );
  await until("PostgreSQL", 60_000, () => sql(`CREATE ROLE redoubt LOGIN PASSWORD '${PASSWORD}'`), 500);
}

/** Returns the URL of an empty database, which an ordinary role owns. */
export async function newDatabase(name: string): Promise<string> {
  await sql(`DROP DATABASE IF EXISTS ${name} WITH (FORCE); CREATE DATABASE ${name} OWNER redoubt;`);
  return `postgresql://redoubt:${PASSWORD}@${OUTSIDE}/${name}`;
}
