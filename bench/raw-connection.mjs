/** An HTTP client that costs a fraction of `node:http`, for load generators that share the machine with the cluster. */
import { once } from "node:events";
import { connect } from "node:net";

const HEADER_END = Buffer.from("\r\n\r\n");

/** A keep-alive connection with one request in flight. @param {string} url @param {string} [localAddress] */
export async function open(url, localAddress) {
  const { hostname, port } = new URL(url);
  const socket = connect({
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port),
    noDelay: true,
    ...(localAddress && { localAddress }),
  });
  await once(socket, "connect");
  /** @type {{ resolve: (answer: { status: string, body: string }) => void, reject: (error: Error) => void } | undefined} */
  let waiting;
  /** @type {Buffer | undefined} */
  let received;
  let isClosed = false;
  socket.on("data", (/** @type {Buffer} */ chunk) => {
    received = received === undefined ? chunk : Buffer.concat([received, chunk]);
    const answer = answerIn(received);
    if (answer === undefined) return;
    received = undefined;
    waiting?.resolve(answer);
  });
  const closed = () => new Error(`${url} closed a connection`);
  socket.on("error", (error) => waiting?.reject(error)).on("close", () => waiting?.reject(closed()));
  return {
    /** @param {string} text @returns {Promise<{ status: string, body: string }>} */
    exchange: (text) =>
      new Promise((resolve, reject) => {
        waiting = { resolve, reject };
        if (socket.destroyed) reject(closed());
        else socket.write(text);
      }),
    isClosed: () => isClosed,
    close() {
      isClosed = true;
      socket.end();
    },
  };
}

/** A whole answer, or undefined when some of it is missing. @param {Buffer} bytes */
function answerIn(bytes) {
  const headerEnd = bytes.indexOf(HEADER_END);
  if (headerEnd < 0) return undefined;
  const header = bytes.toString("latin1", 0, headerEnd);
  const length = /\r\ncontent-length: *(\d+)/i.exec(header)?.[1];
  if (length === undefined) throw new Error(`an answer without content-length: ${header}`);
  const bodyAt = headerEnd + HEADER_END.length;
  if (bytes.length < bodyAt + Number(length)) return undefined;
  return { status: header.slice(9, 12), body: bytes.toString("utf8", bodyAt) };
}
