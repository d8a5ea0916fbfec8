import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { afterEach, expect, test } from "vitest";
import { readCertificate } from "../../adapters/certificates/certificate-files.ts";
import { writeCertificate } from "./certificate.test-support.ts";
import { type ClientApi, type ClientApiConfiguration, openClientApi } from "./client-api.ts";
import { parseProxyHeader } from "./proxy-protocol.ts";

const version2 = (rest: string): Buffer => Buffer.from(`0d0a0d0a000d0a515549540a${rest}`, "hex");
const V1 = Buffer.from("PROXY TCP4 192.0.2.7 192.0.2.1 5000 7400\r\n");
const V2 = version2("2111000cc0000207c000020113881ce8");
const REQUEST = `GET /v1/requests/${"a".repeat(64)} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n`;

test.each([
  ["version 1", V1, "192.0.2.7"],
  ["version 1 with IPv6", Buffer.from("PROXY TCP6 2001:db8::7 2001:db8::1 5000 7400\r\n"), "2001:db8::7"],
  ["version 1 without a client", Buffer.from("PROXY UNKNOWN\r\n"), undefined],
  ["version 2", V2, "192.0.2.7"],
  ["version 2 with an extension", version2("21110010c0000207c000020113881ce804000100"), "192.0.2.7"],
  [
    "version 2 with IPv6",
    version2(`21210024${"20010db8000100020003000400050007".repeat(2)}13881ce8`),
    "2001:db8:1:2:3:4:5:7",
  ],
  ["a health check", version2("20000000"), undefined],
])("%s is read, and only when it is complete", (_, header, source) => {
  expect(parseProxyHeader(Buffer.concat([header, Buffer.from("GET")]))).toEqual({ length: header.length, source });
  for (let length = 1; length < header.length; length++)
    expect(parseProxyHeader(header.subarray(0, length))).toBeUndefined();
});

test("other bytes are left to the HTTP parser", () => {
  const lines = ["POST / HTTP/1.1\r\n", "PROXY TCP4 nobody 192.0.2.1 1 2\r\n", `PROXY ${"x".repeat(200)}`];
  for (const bytes of [...lines.map((line) => Buffer.from(line)), version2("21110002c000"), version2("31110000")])
    expect(parseProxyHeader(bytes)).toEqual({ length: 0 });
});

let api: ClientApi | undefined;
afterEach(() => api?.close());

/** Connects to a listener that answers with the client's address. */
async function connectTo(configuration: Partial<ClientApiConfiguration>): Promise<Socket> {
  api = await openClientApi(
    { host: "127.0.0.1", port: 0, openApi: {}, ...configuration },
    {
      admit: () => undefined,
      lookUp: ({ exchange, address }) => api?.respond(exchange, { status: 200, headers: {}, bodyText: address }),
      abandon: () => undefined,
      isReady: () => true,
      validateInput: () => ({ problems: [], validatedBy: "1" }),
    },
  );
  const socket = connect(api.port, "127.0.0.1");
  await once(socket, "connect");
  return socket;
}

const responseOf = async (socket: Socket): Promise<string> => (await socket.toArray()).join("");

test.each([
  ["a trusted proxy names the client", ["127.0.0.1"], V1, /\r\n192\.0\.2\.7$/],
  ["a trusted proxy may omit the header", ["127.0.0.1"], Buffer.alloc(0), /\r\n127\.0\.0\.1$/],
  ["anybody else's header is a malformed request", ["192.0.2.1"], V1, /^HTTP\/1.1 400/],
])("%s", async (_, trustedProxies, header, expected) => {
  const socket = await connectTo({ trustedProxies });
  socket.write(Buffer.concat([header, Buffer.from(REQUEST)]));
  expect(await responseOf(socket)).toMatch(expected);
});

test("a client behind a TCP balancer cannot name another with X-Forwarded-For", async () => {
  const socket = await connectTo({ trustedProxies: ["127.0.0.1"] });
  socket.write(Buffer.concat([V2, Buffer.from(REQUEST.replace("host:", "x-forwarded-for: 192.0.2.9\r\nhost:"))]));
  expect(await responseOf(socket)).toMatch(/\r\n192\.0\.2\.7$/);
});

test("a connection whose header stays incomplete is closed", async () => {
  const socket = await connectTo({ trustedProxies: ["127.0.0.1"], limits: { keepAliveMs: 50 } });
  socket.write(version2("2111ffff"));
  expect(await responseOf(socket)).toBe("");
});

test("the header may come before a TLS handshake", async () => {
  const certificate = readCertificate(await writeCertificate("service.example"));
  const socket = await connectTo({ trustedProxies: ["127.0.0.1"], certificate });
  await new Promise((resolve) => socket.write(V2, resolve));
  const secure = connectTls({ socket, servername: "service.example", ca: certificate.cert });
  secure.write(REQUEST);
  expect(await responseOf(secure)).toMatch(/\r\n192\.0\.2\.7$/);
});
