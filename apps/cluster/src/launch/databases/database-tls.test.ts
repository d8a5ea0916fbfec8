import { mkdirSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { createAuthClient } from "@redoubt/database/auth";
import { examineDatabase } from "@redoubt/database/examine";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { makeTestFolder, removeTestFolder } from "../../adapters/postgres/test-folders.ts";
import { type DebianPostgres, startDebianPostgres } from "../../adapters/testing/debian-postgres.ts";
import { selfSigned } from "../../adapters/testing/self-signed.ts";
import { inheritedEnvironment, readDatabaseEnvironment } from "../../env.ts";

const SLOW_START_MS = 120_000;
const MISSING = "Debian's PostgreSQL is not installed (apt install postgresql)";
const ACCESS = `hostssl tls_only all 127.0.0.1/32 scram-sha-256
hostnossl plain_only all 127.0.0.1/32 scram-sha-256
hostssl by_certificate all 127.0.0.1/32 cert
hostssl by_password all 127.0.0.1/32 password
hostssl by_trust all 127.0.0.1/32 trust
host postgres all 127.0.0.1/32 scram-sha-256
`;

let folder: string;
let secure: DebianPostgres | undefined;
let plain: DebianPostgres | undefined;

beforeAll(async () => {
  folder = await makeTestFolder();
  const [server, other, client] = [
    await selfSigned("127.0.0.1"),
    await selfSigned("other"),
    await selfSigned("tester"),
  ];
  mkdirSync(join(folder, "hashed"));
  writeFileSync(join(folder, "hashed", "0123abcd.0"), server.certificate);
  const files = {
    "server.crt": server.certificate,
    "other.crt": other.certificate,
    "client.crt": client.certificate,
    "client.key": client.key,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  [secure, plain] = await Promise.all([
    startDebianPostgres({
      settings: { ssl: "on", ssl_ca_file: "client.crt" },
      files: { ...files, "server.key": server.key, "pg_hba.conf": ACCESS },
    }),
    startDebianPostgres(),
  ]);
  for (const name of ["tls_only", "plain_only", "by_certificate", "by_password", "by_trust"])
    await secure?.create(name);
}, SLOW_START_MS);

afterEach(() => vi.unstubAllEnvs());

afterAll(async () => {
  await Promise.all([secure?.stop(), plain?.stop()]);
  await removeTestFolder(folder);
}, SLOW_START_MS);

/** "tls", "plain" or the reason for the refusal. A single connection and a pool under load must agree. */
async function outcome(url: string): Promise<string> {
  const { fault } = await examineDatabase(url);
  const client = createAuthClient(url);
  const ask = () => client.$queryRaw<{ ssl: boolean }[]>`SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()`;
  const answers = await Promise.allSettled(Array.from({ length: 7 }, ask));
  await client.$disconnect();
  const ways = answers.map((each) => (each.status === "rejected" ? fault : each.value[0]?.ssl ? "tls" : "plain"));
  expect(new Set(fault === undefined ? ways : [fault, ...ways]).size).toBe(1);
  return ways[0] ?? "only the pool was refused";
}

const UNBOUND = /did not authenticate with SCRAM-SHA-256-PLUS/;
const UNTRUSTED = /certificate was not accepted/;

test.for<[string, string | RegExp]>([
  ["postgres", "tls"],
  ["postgres?sslmode=disable", "plain"],
  ["postgres?sslmode=allow", "plain"],
  ["tls_only?sslmode=allow", "tls"],
  ["tls_only?sslmode=disable", /pg_hba\.conf/],
  ["plain_only?sslmode=prefer", "plain"],
  ["plain_only?sslmode=require", /pg_hba\.conf/],
  ["postgres?sslmode=require", "tls"],
  ["postgres?sslmode=require&sslrootcert=FILES/other.crt", UNTRUSTED],
  ["postgres?sslmode=require&sslrootcert=FILES/server.crt&host=localhost", "tls"],
  ["postgres?sslmode=verify-ca", UNTRUSTED],
  ["postgres?sslmode=verify-ca&sslrootcert=FILES/server.crt&host=localhost", "tls"],
  ["postgres?sslmode=verify-full&sslrootcert=FILES/server.crt&host=localhost", UNTRUSTED],
  ["postgres?sslmode=verify-full&sslrootcert=FILES/server.crt", "tls"],
  ["postgres?sslmode=verify-full&sslrootcert=FILES/none.crt", /the sslrootcert file .*none\.crt cannot be read/],
  ["postgres?sslrootcert=system", UNTRUSTED],
  ["postgres?sslrootcert=system&sslmode=require", /requires sslmode=verify-full/],
  ["postgres?sslmode=requir", /sslmode must be one of/],
  ["postgres?ssl=true", UNTRUSTED],
  ["postgres?sslmode=no-verify", "tls"],
  ["by_certificate?sslmode=require", /client certificate/],
  ["by_certificate?sslcert=FILES/client.crt&sslkey=FILES/client.key", "tls"],
  ["postgres?channel_binding=require", "tls"],
  ["postgres?channel_binding=require&sslmode=disable", /needs TLS/],
  ["postgres?channel_binding=required", /channel_binding must be one of/],
  ["plain_only?channel_binding=prefer", "plain"],
  ["plain_only?channel_binding=require", /pg_hba\.conf/],
  ["by_password?channel_binding=prefer", "tls"],
  ["by_password?channel_binding=require", UNBOUND],
  ["by_trust?channel_binding=require", UNBOUND],
  ["postgres?require_auth=scram-sha-256", "tls"],
  ["postgres?require_auth=!password,!none&channel_binding=require", "tls"],
  ["postgres?require_auth=md5", /the server's method is scram-sha-256/],
  ["postgres?require_auth=scram", /require_auth must list/],
  ["by_password?require_auth=password,md5", "tls"],
  ["by_password?require_auth=scram-sha-256&sslmode=require", /the server's method is password/],
  ["by_password?require_auth=!password", /the server's method is password/],
  ["by_trust?require_auth=none", "tls"],
  ["by_trust?require_auth=scram-sha-256", /the server's method is none/],
  ["by_certificate?sslcert=FILES/client.crt&sslkey=FILES/client.key&sslcertmode=disable", /client certificate/],
  ["postgres?sslmode=require&ssl_min_protocol_version=TLSv1.3", "tls"],
  ["postgres?sslmode=require&ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2", /cannot connect/],
])("%s: %s", async ([target, expected], { skip }) => {
  if (!secure) return skip(MISSING);
  expect(await outcome(secure.url(target.replaceAll("FILES", folder)))).toMatch(expected);
  return undefined;
});

test("a server without TLS is used by default, and refused when TLS is required", async ({ skip }) => {
  if (!plain) return skip(MISSING);
  expect(await outcome(plain.url("postgres"))).toBe("plain");
  expect(await outcome(plain.url("postgres?sslmode=require"))).toMatch(/does not support SSL/);
  expect(await outcome(plain.url("postgres").replace("tester:a", "tester:b"))).toBe("the password is wrong");
  return undefined;
});

test.for([
  ["SSL_CERT_FILE", "server.crt"],
  ["SSL_CERT_DIR", "hashed"],
])("sslrootcert=system trusts %s, which the servers inherit", async ([variable = "", name = ""], { skip }) => {
  if (!secure) return skip(MISSING);
  vi.stubEnv(variable, join(folder, name));
  expect(await outcome(secure.url("postgres?sslrootcert=system"))).toBe("tls");
  expect(await outcome(secure.url("postgres?sslrootcert=system&host=localhost"))).toMatch(UNTRUSTED);
  expect(inheritedEnvironment("state-master")).toHaveProperty(variable);
  return undefined;
});

test("libpq's variables complete a given URL, and affect no other", async ({ skip }) => {
  if (!secure || !plain) return skip(MISSING);
  vi.stubEnv("PGSSLMODE", "verify-full");
  vi.stubEnv("PGSSLROOTCERT", relative(process.cwd(), join(folder, "server.crt")));
  vi.stubEnv("PGPASSWORD", "a:b/c@d");
  vi.stubEnv("REDOUBT_DATABASE_URL_AUTH", `postgresql://tester@127.0.0.1:${secure.port}/postgres`);
  vi.stubEnv("REDOUBT_DATABASE_URL_MANAGER", plain.url("postgres?sslmode=disable"));
  const { auth = "", manager = "" } = readDatabaseEnvironment();
  vi.stubEnv("PGOPTIONS", "-c default_transaction_read_only=on");
  expect(await outcome(plain.url("postgres"))).toBe("plain");
  vi.unstubAllEnvs();
  expect(Object.fromEntries(new URL(auth).searchParams)).toEqual({
    sslmode: "verify-full",
    sslrootcert: join(folder, "server.crt"),
  });
  expect([await outcome(auth), await outcome(manager)]).toEqual(["tls", "plain"]);
  return undefined;
});
