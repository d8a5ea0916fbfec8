import { describe, expect, test } from "vitest";
import { seededRandom } from "../testing/crash-test-payload.ts";
import { type MessageEvent, MessageStream } from "./message-stream.ts";

const limits = { headerBytesMax: 400, bodyBytesMax: 120 };

/** The events of a connection whose input is split at `cuts`, until it would be closed. */
async function eventsOf(bytes: Buffer, cuts: readonly number[] = []): Promise<MessageEvent[]> {
  const stream = new MessageStream({ limits });
  const events: MessageEvent[] = [];
  let start = 0;
  try {
    for (const end of [...cuts, bytes.length]) {
      stream.push(Buffer.from(bytes.subarray(start, end)));
      start = end;
      for (let event = stream.next(); event; event = stream.next()) {
        events.push(event);
        if (event === "expects-continue") continue;
        if ("name" in event || !event.keepsAlive) return events;
        await new Promise<void>((finished) => stream.respond({ status: 204, headers: {}, bodyText: "" }, finished));
      }
    }
    const missing = stream.end();
    return missing ? [...events, missing] : events;
  } finally {
    stream.stop();
  }
}

/** Splits the input at every position, and into single bytes; returns the splits that change the result. */
async function differingCuts(bytes: Buffer): Promise<string[]> {
  // The parser words the cause of an error by how much it has seen.
  const outcome = async (cuts: number[]) =>
    JSON.stringify(await eventsOf(bytes, cuts), (key, value) => (key === "got" ? undefined : value));
  const whole = await outcome([]);
  const places = Array.from(bytes.keys());
  const differing: string[] = [];
  for (const cuts of [...places.map((cut) => [cut]), places])
    if ((await outcome(cuts)) !== whole) differing.push(cuts.length === 1 ? `cut at ${cuts}` : "byte by byte");
  return differing;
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
    const extension = pick(["", ";a=b", ';a="b c"']);
    sent = chunks.map((chunk) => `${chunk.length.toString(16)}${extension}\r\n${chunk}\r\n`).join("");
    sent += `0\r\n${pick(["", "X-Sum: 1\r\n"])}\r\n`;
  } else if (body !== "" || random() < 0.3) fields.push(`Content-Length: ${body.length}`);
  fields.sort(() => random() - 0.5);
  const head = [`${method} ${target} HTTP/1.1`, ...fields].join("\r\n");
  return { text: `${pick(["", "", "\r\n"])}${head}\r\n\r\n${sent}`, method, target, key, body };
}

describe("request parsing", () => {
  test("returns requests unchanged and in order, in every form that a client may send", async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = seededRandom(seed);
      const made = Array.from({ length: 1 + Math.floor(random() * 4) }, () => makeRequest(random));
      const events = await eventsOf(Buffer.from(made.map(({ text }) => text).join(""), "latin1"));
      const read = events.map((event) => {
        if (typeof event === "string" || "name" in event) return event;
        const { line, fields, body } = event;
        return { method: line.method, target: line.target, key: fields.idempotencyKey, body: body.toString("latin1") };
      });
      expect(read, `seed ${seed}`).toEqual(made.map(({ text: _, ...request }) => request));
    }
  });

  test("gives the same result wherever valid or invalid input is split", async () => {
    for (let seed = 1; seed <= 40; seed++) {
      const random = seededRandom(seed);
      const text = Array.from({ length: 1 + Math.floor(random() * 3) }, () => makeRequest(random).text).join("");
      const bytes = Buffer.from(text, "latin1");
      // Most are corrupted in one to three places.
      for (let count = Math.floor(random() * 4); count > 0; count--)
        bytes[Math.floor(random() * bytes.length)] =
          random() < 0.5 ? Math.floor(random() * 256) : 10 + 3 * Math.round(random());
      expect(await differingCuts(bytes), `seed ${seed}`).toEqual([]);
    }
  });

  test("rejects oversized requests at the same position however they are split", async () => {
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
      const events = (await eventsOf(bytes)).map((event) => JSON.stringify(event));
      expect(events).toEqual([expect.stringMatching(/target-too-long|too-large/)]);
      expect(await differingCuts(bytes), text.slice(0, 80)).toEqual([]);
    }
  });

  test("never buffers more than the request limit", () => {
    const parser = new MessageStream({ limits });
    parser.push(Buffer.from("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n"));
    expect(parser.next()).toMatchObject({ body: "too-large", keepsAlive: false });
    parser.stop();
    for (let piece = 0; piece < 100; piece++) parser.push(Buffer.alloc(10_000));
    expect([parser.next(), parser.heldBytes]).toEqual([undefined, 0]);
  });

  test("is doubtful only while the input does not start like a request", () => {
    const doubts = ["", "P", "POST", "POST /x", "garbage", "POSTS", "\r", "GET / HTTP/1.1\r\n"].map((text) => {
      const parser = new MessageStream({ limits });
      parser.push(Buffer.from(text));
      parser.next();
      return parser.isDoubtful;
    });
    expect(doubts).toEqual([false, false, false, false, true, true, true, false]);
  });
});
