/** How the TLS parameters of a URL are read. apps/cluster/src/launch/databases/database-tls.test.ts connects to real servers. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { negotiationOf, tlsAttempts, withoutTlsParameters } from "./tls.ts";

const BASE = "postgresql://tester@db.example/bank";
const PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

const encrypts = (query: string): boolean[] => tlsAttempts(`${BASE}?${query}`).map((attempt) => attempt !== false);

test("a repeated parameter has its last value", () => {
  expect(encrypts("sslmode=disable&sslmode=require")).toEqual([true]);
  expect(encrypts("sslmode=require&sslmode=disable")).toEqual([false]);
});

test.each(["require", "on", "True"])("ssl=%s is refused instead of allowing a plain connection", (value) => {
  expect(() => encrypts(`ssl=${value}`)).toThrow("ssl must be true or false");
});

test.each(["allow", "prefer", "require"])("direct negotiation keeps the TLS options of sslmode=%s", (mode) => {
  const query = `sslmode=${mode}&sslnegotiation=direct`;
  const url = `${BASE}?${query}`;
  const ssl = { ca: PEM };
  expect(encrypts(query)).toEqual([true]);
  expect(negotiationOf(url)).toBe("direct");
  expect(new pg.Client({ connectionString: withoutTlsParameters(url), ssl }).ssl).toEqual(ssl);
});

test.each(["utf8", "utf16le"] as const)("a certificate file in %s may have a byte-order mark", (encoding) => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-tls-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "root.crt");
  writeFileSync(file, `\ufeff${PEM}`, encoding);
  expect(tlsAttempts(`${BASE}?sslmode=verify-ca&sslrootcert=${file}`)).toMatchObject([{ ca: PEM }]);
});

test.each([
  "gssencmode=require",
  "sslcertmode=require",
  "sslcrldir=/crls",
  "hostaddr=127.0.0.1",
  "dbname=other",
  "service=main",
  "passfile=/passwords",
  "requiressl=1",
  "sslaccept=strict",
  "sslmod=verify-full",
  "ssl_min_protocol_version=1.3",
])("%s is refused by name, because it would have no effect", (query) => {
  expect(() => encrypts(query)).toThrow(query.split("=")[0]);
});

test("parameters that require nothing are accepted, and the TLS version is passed on", () => {
  expect(encrypts("gssencmode=disable&connect_timeout=5&application_name=bank")).toEqual([true, false]);
  expect(tlsAttempts(`${BASE}?sslmode=require&ssl_min_protocol_version=tlsv1.3`)).toMatchObject([
    { minVersion: "TLSv1.3" },
  ]);
});
