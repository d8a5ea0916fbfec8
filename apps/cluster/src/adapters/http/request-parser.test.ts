import { describe, expect, test } from "vitest";
import { seededRandom } from "../testing/crash-test-payload.ts";
import { RequestParser } from "./request-parser.ts";

const LIMITS = { headerBytesMax: 400, bodyBytesMax: 120 };

/** The parser's events, one per line, when the input is split at `cuts`. */
function eventsOf(bytes: Buffer, cuts: readonly number[]): string {
  const parser = new RequestParser(LIMITS);
  const events: string[] = [];
  let start = 0;
  for (const end of [...cuts, bytes.length]) {
    // A copy, because a socket's chunk is not valid once the next one arrives.
    parser.push(Buffer.from(bytes.subarray(start, end)));
    start = end;
    for (let event = parser.next(); event; event = parser.next()) {
      const body = event.kind === "request" && event.request.body.toString("latin1");
      events.push(JSON.stringify(event.kind === "request" ? { ...event.request, body } : event));
    }
  }
  events.push(JSON.stringify(parser.end() ?? "nothing is missing"));
  return events.join("\n");
}

/** Splits the input at every position, and into single bytes; returns the splits that change the result. */
function differingCuts(bytes: Buffer): string[] {
  const whole = eventsOf(bytes, []);
  const places = Array.from(bytes.keys());
  const differing = places.filter((cut) => eventsOf(bytes, [cut]) !== whole).map((cut) => `cut at ${cut}`);
  return eventsOf(bytes, places) === whole ? differing : [...differing, "byte by byte"];
}

interface Made {
  readonly text: string;
  readonly method: string;
  readonly target: string;
  readonly key: string;
  readonly body: string;
}

/** A valid request, in one of the forms that HTTP allows. */
function makeRequest(random: () => number): Made {
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)] as Item;
  const letters = (length: number): string =>
    Array.from({ length }, () => pick([..."abcdefghij \r\n:;0123456789é"])).join("");
  const method = pick(["GET", "POST", "HEAD", "PUT"]);
  const target = pick(["/", "/v1/operations/transfer", "/a?b=c%20d", "/é".replace("é", "%C3%A9")]);
  const key = `k-${Math.floor(random() * 1e9)}`;
  const body = method === "POST" ? letters(Math.floor(random() * 60)) : "";
  const name = pick(["Idempotency-Key", "idempotency-key", "IDEMPOTENCY-KEY"]);
  const fields = ["Host: a", `${name}:${pick(["", " ", "\t "])}${key}${pick(["", " ", " \t"])}`, "X-Other: é \t x"];
  let sent = body;
  if (body !== "" && random() < 0.5) {
    fields.push(`${pick(["Transfer-Encoding", "transfer-encoding"])}: ${pick(["chunked", "Chunked"])}`);
    const at = Math.floor(random() * body.length);
    const chunks = [body.slice(0, at), body.slice(at)].filter((chunk) => chunk !== "");
    const extension = pick(["", ";a=b", ' ; a="b c"']);
    sent = chunks.map((chunk) => `${chunk.length.toString(16)}${extension}\r\n${chunk}\r\n`).join("");
    sent += `0\r\n${pick(["", "X-Sum: 1\r\n"])}\r\n`;
  } else if (body !== "" || random() < 0.3) fields.push(`Content-Length: ${body.length}`);
  fields.sort(() => random() - 0.5);
  const head = [`${method} ${target} HTTP/1.1`, ...fields].join("\r\n");
  return { text: `${pick(["", "", "\r\n"])}${head}\r\n\r\n${sent}`, method, target, key, body };
}

describe("request parsing", () => {
  test("returns requests unchanged and in order, in every form that HTTP allows", () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seededRandom(seed);
      const made = Array.from({ length: 1 + Math.floor(random() * 4) }, () => makeRequest(random));
      const parser = new RequestParser(LIMITS);
      parser.push(Buffer.from(made.map(({ text }) => text).join(""), "latin1"));
      const read = made.map(() => {
        const event = parser.next();
        if (event?.kind !== "request") return event;
        const { line, fields, body } = event.request;
        return { method: line.method, target: line.target, key: fields.idempotencyKey, body: body.toString("latin1") };
      });
      expect(read, `seed ${seed}`).toEqual(made.map(({ text: _, ...request }) => request));
      expect([parser.next(), parser.isBetweenRequests], `seed ${seed}`).toEqual([undefined, true]);
    }
  });

  test("gives the same result wherever valid or invalid input is split", () => {
    for (let seed = 1; seed <= 40; seed++) {
      const random = seededRandom(seed);
      const text = Array.from({ length: 1 + Math.floor(random() * 3) }, () => makeRequest(random).text).join("");
      const bytes = Buffer.from(text, "latin1");
      // Most are corrupted in one to three places.
      for (let count = Math.floor(random() * 4); count > 0; count--)
        bytes[Math.floor(random() * bytes.length)] =
          random() < 0.5 ? Math.floor(random() * 256) : 10 + 3 * Math.round(random());
      expect(differingCuts(bytes), `seed ${seed}`).toEqual([]);
    }
  });

  test("rejects oversized requests at the same position however they are split", () => {
    const long = "x".repeat(500);
    const texts = [
      long,
      `GET /${long} HTTP/1.1\r\n`,
      `GET / HTTP/1.1\r\nHost: a\r\nX: ${long}\u0001`,
      `GET / HTTP/1.1\r\nHost: a\r\n${"a:\r\n".repeat(100)}\r\n`,
      `POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1;${long}\r\n`,
      `POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${"1;a=0123456789ab\r\nx\r\n".repeat(100)}`,
      `POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${"32\r\n".concat(long.slice(0, 50), "\r\n").repeat(9)}`,
      `POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n${"a:\r\n".repeat(200)}`,
      `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 121\r\n\r\n${long}`,
      "\r\n".repeat(300),
    ];
    for (const text of texts) {
      const bytes = Buffer.from(text, "latin1");
      expect(eventsOf(bytes, [])).toMatch(
        /^\{.*(?:target-too-long|header-too-large|too-large).*\n"nothing is missing"$/,
      );
      expect(differingCuts(bytes), text.slice(0, 80)).toEqual([]);
    }
  });

  test("never buffers more than the request limit", () => {
    const parser = new RequestParser(LIMITS);
    parser.push(Buffer.from("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n"));
    expect(parser.next()).toMatchObject({ kind: "request", request: { body: "too-large", keepsAlive: false } });
    for (let piece = 0; piece < 100; piece++) parser.push(Buffer.alloc(10_000));
    expect([parser.next(), parser.heldBytes]).toEqual([undefined, 0]);
  });

  test("is doubtful only while the input does not start like a request", () => {
    const doubts = ["", "P", "POST", "POST /x", "garbage", "POSTS", "\r", "GET / HTTP/1.1\r\n"].map((text) => {
      const parser = new RequestParser(LIMITS);
      parser.push(Buffer.from(text));
      parser.next();
      return parser.isDoubtful;
    });
    expect(doubts).toEqual([false, false, false, false, true, true, true, false]);
  });
});
