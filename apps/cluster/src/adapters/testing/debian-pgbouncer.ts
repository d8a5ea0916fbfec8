/** The PgBouncer that Debian installs, in transaction mode, in front of a test's own PostgreSQL. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../postgres/instance-probe.ts";
import { makeTestFolder, removeTestFolder } from "../postgres/test-folders.ts";
import { postgresUserIds } from "../postgres/unprivileged-user.ts";
import { type DebianPostgres, PASSWORD } from "./debian-postgres.ts";

const PROGRAM = "/usr/sbin/pgbouncer";

export const hasPgBouncer = (): boolean => existsSync(PROGRAM);

export interface DebianPgBouncer {
  url(database: string, user: string): string;
  stop(): Promise<void>;
}

/** @param tls PEM texts; with them, clients must use TLS */
export async function startPgBouncer(
  postgres: DebianPostgres,
  users: readonly string[],
  tls?: { readonly certificate: string; readonly key: string },
): Promise<DebianPgBouncer> {
  const folder = await makeTestFolder();
  const port = await freePort();
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text, { mode: 0o644 });
    return join(folder, name);
  };
  const tlsSettings =
    tls &&
    `client_tls_sslmode = require
client_tls_cert_file = ${file("server.crt", tls.certificate)}
client_tls_key_file = ${file("server.key", tls.key)}`;
  // Round robin gives a client another session as often as possible.
  const configuration = `[databases]
* = host=127.0.0.1 port=${postgres.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = ${file("users.txt", users.map((user) => `"${user}" "${PASSWORD}"\n`).join(""))}
pool_mode = transaction
default_pool_size = 5
server_round_robin = 1
${tlsSettings ?? ""}
`;
  const server = spawn(PROGRAM, [file("pgbouncer.ini", configuration)], {
    ...(await postgresUserIds()),
    cwd: "/",
    stdio: ["ignore", "ignore", "pipe"],
  });
  const exited = once(server, "exit");
  const ready = new Promise<void>((resolve) => {
    server.stderr.on("data", (text: Buffer) => text.includes("process up") && resolve());
  });
  await Promise.race([ready, exited.then(() => Promise.reject(new Error("Debian's PgBouncer did not start")))]);
  return {
    url: (database, user) => postgres.url(database, user).replace(`:${postgres.port}/`, `:${port}/`),
    async stop() {
      server.kill("SIGTERM");
      await exited;
      await removeTestFolder(folder);
    },
  };
}
