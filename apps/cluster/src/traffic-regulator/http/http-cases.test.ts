/** HTTP's requirements on a server (RFC 9110, RFC 9112), one case per row, over raw connections. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type BankListener, openBankListener } from "./bank-listener.test-support.ts";
import { RawClient } from "./raw-client.test-support.ts";

const BODY_BYTES_MAX = 2_000;
let listener: BankListener;
beforeAll(async () => {
  listener = await openBankListener({ limits: { bodyBytesMax: BODY_BYTES_MAX } });
});
afterAll(() => listener.api.close());

interface ExpectedAnswer {
  readonly status: number;
  /** Text expected in the body. */
  readonly says?: string;
  readonly header?: readonly [name: string, value: string];
  readonly isHead?: boolean;
}

interface Case {
  readonly name: string;
  readonly send: string;
  /** The client closes its sending side after it. */
  readonly ends?: boolean;
  readonly answers: readonly ExpectedAnswer[];
  /** Amounts that are paid because of it. */
  readonly pays?: readonly number[];
  /** Whether the connection takes another request afterwards; if not, the server closes it. */
  readonly stays: boolean;
}

const TRANSFER = "/v1/operations/transfer";
const JSON_TYPE = "Content-Type: application/json\r\n";

/** A typical request; each line of `fields` ends with CR LF. */
const post = (body: string, fields = JSON_TYPE, line = `POST ${TRANSFER} HTTP/1.1`): string =>
  `${line}\r\nHost: bank\r\n${fields}Content-Length: ${Buffer.byteLength(body, "latin1")}\r\n\r\n${body}`;
const pay = (amount: number): string => post(`{"amount":${amount}}`);
const get = (target = "/healthz", fields = "", version = "HTTP/1.1"): string =>
  `GET ${target} ${version}\r\nHost: bank\r\n${fields}\r\n`;
const chunked = (chunks: string, fields = "Transfer-Encoding: chunked\r\n"): string =>
  `POST ${TRANSFER} HTTP/1.1\r\nHost: bank\r\n${JSON_TYPE}${fields}\r\n${chunks}`;

const ok: ExpectedAnswer = { status: 200 };
const paid = (amount: number): ExpectedAnswer => ({ status: 200, says: `{"paid":${amount}}` });
const refused = (status: number, says: string): ExpectedAnswer => ({ status, says });
/** An HTTP-level rejection, after which the connection closes. */
const broken = (name: string, send: string, status: number, says: string): Case => ({
  name,
  send,
  answers: [refused(status, says)],
  stays: false,
});
const served = (name: string, send: string, ...answers: readonly ExpectedAnswer[]): Case => ({
  name,
  send,
  answers,
  stays: true,
});
const paying = (name: string, send: string, amount: number): Case => ({
  ...served(name, send, paid(amount)),
  pays: [amount],
});

const CASES: Readonly<Record<string, readonly Case[]>> = {
  "the request line (9112 §2.2, §3)": [
    served("a path", get(), ok),
    served("a path with a query", get("/healthz?verbose=1&x=%20"), ok),
    served("the whole address", get("http://bank:80/healthz"), ok),
    served("the whole address in capitals, without a path", get("HTTP://BANK"), { status: 404 }),
    paying(
      "the whole address of an operation",
      post('{"amount":31}', JSON_TYPE, `POST http://bank${TRANSFER} HTTP/1.1`),
      31,
    ),
    served("an empty line before it", `\r\n${get()}`, ok),
    served("a later minor version", get("/healthz", "", "HTTP/1.2"), ok),
    broken("another major version", get("/healthz", "", "HTTP/2.0"), 505, "HTTP/1.1"),
    broken("the beginning of HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 505, "HTTP/1.1"),
    broken("no version", "GET /healthz\r\n\r\n", 400, "request line"),
    broken("a version in small letters", get("/healthz", "", "http/1.1"), 400, "request line"),
    broken("two blanks", get(" /healthz"), 400, "request line"),
    broken("a blank in the path", get("/health z"), 400, "request line"),
    broken("a path without its slash", get("healthz"), 400, "request line"),
    broken("a fragment", get("/healthz#top"), 400, "request line"),
    broken("a path that is not percent-encoded", get("/\xfcber"), 400, "request line"),
    broken("a line feed alone", "GET /healthz HTTP/1.1\nHost: bank\n\n", 400, "CR LF"),
    broken("a path of 20 000 characters", get(`/${"x".repeat(20_000)}`), 414, "16384 bytes"),
    broken("TLS", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 400, "TLS"),
  ],
  "methods (9110 §9)": [
    served("HEAD has the header of GET, without its body", get("/healthz").replace("GET", "HEAD"), {
      status: 200,
      header: ["content-length", "15"],
      isHead: true,
    }),
    served("HEAD of a page that is not there", get("/nothing").replace("GET", "HEAD"), { status: 404, isHead: true }),
    served("one that the page has not", get(TRANSFER), { status: 405, header: ["allow", "POST"] }),
    served("OPTIONS of a page", get().replace("GET", "OPTIONS"), { status: 405, header: ["allow", "GET, HEAD"] }),
    served("OPTIONS of the server", get("*").replace("GET", "OPTIONS"), {
      status: 200,
      header: ["allow", "GET, HEAD, POST"],
    }),
    broken("GET of the server", get("*"), 400, "request line"),
    served("one that nobody knows", get().replace("GET", "BREW"), refused(501, "method")),
    served("one in small letters, which is another", get().replace("GET", "get"), refused(501, "method")),
    served("CONNECT", "CONNECT bank:80 HTTP/1.1\r\nHost: bank\r\n\r\n", refused(501, "method")),
    served("PUT with a body, which is not taken for a request", post(get(), "", "PUT /healthz HTTP/1.1"), {
      status: 405,
    }),
    served("GET with a body", post("{}", "", "GET /healthz HTTP/1.1"), ok),
  ],
  "the host (9112 §3.2)": [
    broken("none", "GET /healthz HTTP/1.1\r\n\r\n", 400, "Host"),
    served("none in HTTP/1.0", "GET /healthz HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", ok),
    broken("two", get("/healthz", "Host: other\r\n"), 400, "Host"),
    broken("two that are the same", get("/healthz", "host: bank\r\n"), 400, "Host"),
    broken("one that is no name", "GET /healthz HTTP/1.1\r\nHost: a/b\r\n\r\n", 400, "Host"),
    served("an empty one", "GET /healthz HTTP/1.1\r\nHost:\r\n\r\n", ok),
    served("an IPv6 address", "GET /healthz HTTP/1.1\r\nHost: [::1]:9000\r\n\r\n", ok),
  ],
  "header fields (9112 §5, 9110 §5)": [
    served("names in whatever case, blanks around values", get("/healthz", "x-a:  \t b \t \r\nX-B:\r\n"), ok),
    served("a value with other than ASCII", get("/healthz", "X-A: \xe4\xf6\r\n"), ok),
    broken("a blank before the colon", get("/healthz", "X-A : b\r\n"), 400, "header"),
    broken("a value that goes on in the next line", get("/healthz", "X-A: b\r\n c\r\n"), 400, "header"),
    broken("a line without a colon", get("/healthz", "nothing\r\n"), 400, "header"),
    broken("no name", get("/healthz", ": b\r\n"), 400, "header"),
    broken("a zero byte", get("/healthz", "X-A: \0\r\n"), 400, "the byte 0"),
    broken("a carriage return alone", get("/healthz", "X-A: b\rX-B: c\r\n"), 400, "an incomplete line ending"),
    broken("20 000 bytes", get("/healthz", `X-A: ${"x".repeat(20_000)}\r\n`), 431, "16384 bytes"),
    broken("two idempotency keys", post("{}", "Idempotency-Key: a\r\nIdempotency-Key: b\r\n"), 400, "Idempotency-Key"),
    broken(
      "two credentials",
      post("{}", "Authorization: Bearer a\r\nAuthorization: Bearer b\r\n"),
      400,
      "Authorization",
    ),
    broken(
      "two credentials with 2 500 fields between them",
      post("{}", `Authorization: Bearer a\r\n${"a:\r\n".repeat(2_500)}Authorization: Bearer b\r\n`),
      400,
      "Authorization",
    ),
    broken("two content types", post("{}", `${JSON_TYPE}${JSON_TYPE}`), 400, "Content-Type"),
  ],
  "the length (9112 §6)": [
    paying("as many bytes as it says", pay(1), 1),
    broken(
      "length and chunks",
      chunked("0\r\n\r\n", "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n"),
      400,
      "Transfer-Encoding",
    ),
    broken("two lengths", post("{}", `${JSON_TYPE}Content-Length: 3\r\n`), 400, "Content-Length"),
    broken("a list of lengths", chunked("{}", "Content-Length: 2, 2\r\n"), 400, "Content-Length"),
    broken("a signed length", chunked("{}", "Content-Length: +2\r\n"), 400, "Content-Length"),
    broken("a negative length", chunked("{}", "Content-Length: -2\r\n"), 400, "Content-Length"),
    broken("a hexadecimal length", chunked("{}", "Content-Length: 0x2\r\n"), 400, "Content-Length"),
    broken("an empty length", chunked("{}", "Content-Length:\r\n"), 400, "Content-Length"),
    broken("more than is taken", post("x".repeat(BODY_BYTES_MAX + 1)), 413, `${BODY_BYTES_MAX} bytes`),
    broken("more than a number can hold", chunked("{}", `Content-Length: ${"9".repeat(30)}\r\n`), 413, "bytes"),
    broken("more than is taken, for a page", post("x".repeat(3_000), "", "POST /healthz HTTP/1.1"), 413, "body"),
    served("no body", post(""), refused(400, "input ends")),
  ],
  "transfer codings (9112 §6.1, §7)": [
    paying("chunks", chunked('5\r\n{"amo\r\n8\r\nunt":2} \r\n0\r\n\r\n'), 2),
    paying(
      "chunks with extensions, capitals and trailers",
      chunked('0C;a="b c"\r\n{"amount":3}\r\n00\r\nX-Sum: 1\r\n\r\n', "transfer-encoding: Chunked\r\n"),
      3,
    ),
    broken(
      "chunks of compressed data",
      chunked("0\r\n\r\n", "Transfer-Encoding: gzip, chunked\r\n"),
      501,
      "Transfer-Encoding",
    ),
    broken(
      "the same in two lines",
      chunked("0\r\n\r\n", "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n"),
      501,
      "Transfer-Encoding",
    ),
    broken("compressed data without chunks", chunked("", "Transfer-Encoding: gzip\r\n"), 400, "Transfer-Encoding"),
    broken(
      "chunks before another coding",
      chunked("0\r\n\r\n", "Transfer-Encoding: chunked, gzip\r\n"),
      400,
      "Transfer-Encoding",
    ),
    broken(
      "chunks of chunks",
      chunked("0\r\n\r\n", "Transfer-Encoding: chunked, chunked\r\n"),
      400,
      "Transfer-Encoding",
    ),
    broken("identity", chunked("{}", "Transfer-Encoding: identity\r\n"), 400, "Transfer-Encoding"),
    broken("chunks in HTTP/1.0", chunked("0\r\n\r\n").replace("HTTP/1.1", "HTTP/1.0"), 400, "Transfer-Encoding"),
    broken("a size that is no number", chunked("xyz\r\n{}\r\n0\r\n\r\n"), 400, "chunk"),
    broken("a blank before an extension", chunked("2 ;a\r\n{}\r\n0\r\n\r\n"), 400, "chunk"),
    broken("a line feed in an extension", chunked("2;a\nb\r\n{}\r\n0\r\n\r\n"), 400, "chunk"),
    broken("a negative size", chunked("-2\r\n{}\r\n0\r\n\r\n"), 400, "chunk"),
    broken("more than the size says", chunked('2\r\n{"amount":1}\r\n0\r\n\r\n'), 400, "chunk"),
    broken("chunks that are too large together", chunked(`3e8\r\n${"x".repeat(1_000)}\r\n`.repeat(3)), 413, "bytes"),
    broken("a size beyond all numbers", chunked(`${"f".repeat(300)}\r\n`), 413, "bytes"),
    broken("an idempotency key after the body", chunked("0\r\nIdempotency-Key: a\r\n\r\n"), 400, "Idempotency-Key"),
  ],
  "expectations (9110 §10.1.1)": [
    {
      ...served(
        "a word before the body",
        post("", "Expect: 100-continue\r\n").replace(/Content-Length: 0/, "Content-Length: 2"),
        { status: 100 },
      ),
      stays: false,
      ends: true,
      answers: [{ status: 100 }, refused(400, "0 bytes of its body")],
    },
    broken(
      "the same, before too large a body",
      post("", "Expect: 100-continue\r\n").replace(/Length: 0/, "Length: 5000"),
      413,
      "bytes",
    ),
    served("the same without a body", get("/healthz", "Expect: 100-continue\r\n"), ok),
    broken("another one", get("/healthz", "Expect: wonders\r\n"), 417, "Expect"),
  ],
  "the connection (9112 §9)": [
    ...["/healthz", "/readyz", "/v1/openapi.json"].map((page) => served(`stays after ${page}`, get(page), ok)),
    ...["/v1/requests/ab", "/nothing"].map((page) => served(`stays after ${page}`, get(page), { status: 404 })),
    { ...broken("is closed when the client says so", get("/healthz", "Connection: close\r\n"), 200, "ok") },
    { ...broken("is closed when one of its options says so", get("/healthz", "Connection: x, Close\r\n"), 200, "ok") },
    { ...broken("is closed after HTTP/1.0", get("/healthz", "", "HTTP/1.0"), 200, "ok") },
    served("stays after HTTP/1.0 that asks for it", get("/healthz", "Connection: Keep-Alive\r\n", "HTTP/1.0"), ok),
    served(
      "is not upgraded",
      get("/healthz", "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AA\r\n"),
      ok,
    ),
    {
      ...served("nothing is taken after a last request", `${get("/healthz", "Connection: close\r\n")}${pay(4)}`, ok),
      stays: false,
    },
  ],
  "one request after the other (9112 §9.3.2)": [
    {
      ...served("are answered in their order", `${pay(5)}${get()}${pay(6)}${get("/nothing")}`, paid(5), ok, paid(6), {
        status: 404,
      }),
      pays: [5, 6],
    },
    {
      ...served(
        "after a request for an upgrade",
        `${post('{"amount":40}', `${JSON_TYPE}Connection: Upgrade\r\nUpgrade: h2c\r\n`)}${pay(41)}`,
        paid(40),
        paid(41),
      ),
      pays: [40, 41],
    },
    {
      ...served(
        "after chunks with blank lines",
        `${chunked('11\r\n{"amount":42}\r\n\r\n\r\n0\r\n\r\n')}${pay(43)}`,
        paid(42),
        paid(43),
      ),
      pays: [42, 43],
    },
    { ...served("empty lines between them", `${pay(7)}\r\n${pay(8)}\r\n\r\n`, paid(7), paid(8)), pays: [7, 8] },
    ...["GARBAGE\r\n\r\n", "garbage", "\0\x01\x02", '{"amount":1}', "\x80\xff\r\n", "GET\r\n"].map(
      (garbage, index): Case => ({
        name: `${JSON.stringify(garbage)} after a transfer`,
        send: `${pay(100 + index)}${garbage}`,
        answers: [paid(100 + index), refused(400, "This request was not executed")],
        pays: [100 + index],
        stays: false,
      }),
    ),
    {
      name: "a request in order, one that is not, and one that is never read",
      send: `${pay(10)}${post("{}", "Host: b\r\n")}${pay(11)}`,
      answers: [paid(10), refused(400, "Host")],
      pays: [10],
      stays: false,
    },
  ],
  "a client that sends no more (9112 §9.6)": [
    { name: "is answered", send: pay(12), ends: true, answers: [paid(12)], pays: [12], stays: false },
    {
      name: "is answered everything",
      send: `${pay(13)}${get()}${pay(14)}`,
      ends: true,
      answers: [paid(13), ok, paid(14)],
      pays: [13, 14],
      stays: false,
    },
    {
      name: "and sent garbage, too",
      send: `${pay(15)}x`,
      ends: true,
      answers: [paid(15), refused(400, "incomplete headers")],
      pays: [15],
      stays: false,
    },
    {
      name: "in the middle of a body",
      send: pay(16).slice(0, -3),
      ends: true,
      answers: [refused(400, "10 bytes of its body")],
      stays: false,
    },
    { name: "and sent nothing", send: "", ends: true, answers: [], stays: false },
  ],
  "what is in the body (9110 §8.3, RFC 8259)": [
    paying("a byte order mark", post('\xef\xbb\xbf{"amount":17}'), 17),
    ...["utf-8", "UTF-8", "utf8", '"utf-8"', "UTF8", "US-ASCII"].map((charset, index) =>
      paying(
        `charset=${charset}`,
        post(`{"amount":${18 + index}}`, `content-type: Application/JSON; charset=${charset}\r\n`),
        18 + index,
      ),
    ),
    served("another charset", post("{}", "Content-Type: application/json; charset=utf-16\r\n"), refused(415, "utf-8")),
    served("no content type", post("{}", ""), refused(415, "application/json")),
    served("a compressed body", post("{}", `${JSON_TYPE}Content-Encoding: gzip\r\n`), refused(415, "Content-Encoding")),
    served("a number that would become another", post('{"amount":1.0000000000000001}'), refused(400, "/amount")),
    served("an integer that would become another", post('{"amount":9007199254740993}'), refused(400, "/amount")),
  ],
};

for (const [what, cases] of Object.entries(CASES))
  describe(what, () => {
    test.concurrent.each(cases.map((each) => [each.name, each] as const))("%s", async (_name, each) => {
      const client = new RawClient(listener.api.port);
      client.send(each.send);
      if (each.ends) client.end();
      for (const expected of each.answers) {
        const answer = await client.read(expected.isHead);
        expect(answer?.status).toBe(expected.status);
        expect(answer?.body).toContain(expected.says ?? "");
        if (expected.header) expect(answer?.headers).toMatchObject(Object.fromEntries([expected.header]));
        if (expected.status >= 400) expect(answer?.headers["content-type"]).toBe("application/problem+json");
      }
      if (each.stays) {
        client.send(get("/v1/openapi.json"));
        expect(await client.read()).toMatchObject({ status: 200, body: '{"openapi":"3.1.0"}' });
      } else expect(await client.readRest()).toBe("");
      client.close();
      expect(listener.paid.filter((amount) => each.pays?.includes(amount))).toEqual(each.pays ?? []);
    });
  });
