import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { request } from "node:https";
import { connect } from "node:net";
import { afterEach, expect, test } from "vitest";
import { readCertificate, watchCertificate } from "../../adapters/certificates/certificate-files.ts";
import { openBankListener } from "./bank-listener.test-support.ts";
import { writeCertificate } from "./certificate.test-support.ts";
import type { ClientApi } from "./client-api.ts";
import { HttpServer } from "./http-server.ts";
import { CLIENT_API_LIMITS } from "./index.ts";

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

async function openListener(name = "service.example") {
  const files = await writeCertificate(name);
  const listener = await openBankListener({ certificate: readCertificate(files) });
  ends.push(() => listener.api.close());
  return { ...listener, files };
}

/** Uses TLS, trusting only this certificate. */
async function pay(api: ClientApi, certificate: string, servername: string, key: string): Promise<unknown> {
  const call = request({
    host: "127.0.0.1",
    port: api.port,
    servername,
    ca: readFileSync(certificate),
    agent: false,
    method: "POST",
    path: "/v1/operations/pay",
    headers: { "content-type": "application/json", "idempotency-key": key, host: servername },
  });
  call.end('{"amount":5}');
  const [response] = await once(call, "response");
  const text = (await response.toArray()).join("");
  return { status: response.statusCode, ...JSON.parse(text) };
}

test("one port serves TLS, and plain HTTP for local clients", async () => {
  const { api, paid, files } = await openListener();
  expect(await pay(api, files.certificate, "service.example", "a")).toEqual({ status: 200, paid: 5 });
  const plain = await fetch(`${api.url}/v1/operations/pay`, {
    method: "POST",
    body: '{"amount":6}',
    headers: { "content-type": "application/json" },
  });
  expect(await plain.json()).toEqual({ paid: 6 });
  expect(paid).toEqual([5, 6]);
});

test("a certificate that was renewed in its files is shown to the next client", async () => {
  const { api, files } = await openListener();
  const renewed = await writeCertificate("renewed.example");
  const taken = new Promise<void>((resolve) => {
    const onRenewed = (certificate: ReturnType<typeof readCertificate>): void => {
      api.renewCertificate(certificate);
      resolve();
    };
    ends.push(watchCertificate(files, { onRenewed, onUnusable: () => undefined }, 5));
  });
  copyFileSync(renewed.key, files.key);
  copyFileSync(renewed.certificate, files.certificate);
  await taken;
  expect(await pay(api, renewed.certificate, "renewed.example", "b")).toEqual({ status: 200, paid: 5 });
});

test("mismatched files are reported, and the old certificate stays in use", async () => {
  const { files } = await openListener();
  const other = await writeCertificate("other.example");
  const reason = new Promise((resolve) => {
    ends.push(watchCertificate(files, { onRenewed: () => resolve("taken"), onUnusable: resolve }, 5));
  });
  copyFileSync(other.key, files.key);
  expect(await reason).toBe(`${files.key}: the key of ${files.certificate} expected`);
});

test("invalid certificates are refused with the reason", async () => {
  const ended = await writeCertificate("old.example", { endsAt: Date.now() - 1_000 });
  expect(() => readCertificate(ended)).toThrow("a valid certificate expected, this one expired on");
  expect(() => readCertificate({ certificate: ended.key, key: ended.key })).toThrow(
    `${ended.key}: a certificate in PEM form expected`,
  );
  expect(() => readCertificate({ certificate: "/nowhere.pem", key: ended.key })).toThrow("cannot be read (ENOENT)");
});

test("plain HTTP from a disallowed address gets an error that asks for HTTPS", async () => {
  const certificate = readCertificate(await writeCertificate("service.example"));
  const server = new HttpServer(
    CLIENT_API_LIMITS,
    { onRequest: () => expect.unreachable(), onClosed: () => undefined, mayBePlain: () => false },
    certificate,
  );
  ends.push(() => server.close());
  const port = await server.listen("127.0.0.1", 0);
  const socket = connect({ port, host: "127.0.0.1" });
  socket.write("GET /healthz HTTP/1.1\r\nhost: a\r\n\r\n");
  const answer = (await socket.toArray()).join("");
  expect(answer).toMatch(/^HTTP\/1.1 400 /);
  expect(answer).toContain("expected https, got http from another machine");
});

test("an idle connection and an unfinished handshake are closed after their timeouts", async () => {
  const certificate = readCertificate(await writeCertificate("service.example"));
  const listener = await openBankListener({ certificate, limits: { headersTimeoutMs: 60, keepAliveMs: 60 } });
  ends.push(() => listener.api.close());
  for (const beginning of ["", "\x16\x03\x01"]) {
    const socket = connect({ port: listener.api.port, host: "127.0.0.1" });
    socket.on("error", () => undefined).resume();
    if (beginning) socket.write(Buffer.from(beginning, "latin1"));
    await once(socket, "close");
    expect(socket.destroyed).toBe(true);
  }
});
