/**
 * The transport of Node.js, whose `fetch` needs several times the CPU and cannot choose a source address. The modules
 * are looked up at run time, so a bundler for browsers sees no import.
 */
import type { IncomingMessage } from "node:http";
import { ANSWER_BYTES_MAX, type HttpAnswer, type Transport, tooLarge } from "./transport.ts";
import type { ClientOptions } from "./types.ts";

const CONNECTIONS_MAX = 64;

const runtime = globalThis as { process?: Partial<NodeJS.Process>; navigator?: { userAgent?: string } };

/** Undefined outside Node.js. */
export function nodeTransport(url: URL, options: ClientOptions): Transport | undefined {
  // Cloudflare Workers claim to be Node.js, but may lack its HTTP client.
  if (!runtime.process?.versions?.node || runtime.navigator?.userAgent === "Cloudflare-Workers") return undefined;
  const http = runtime.process.getBuiltinModule?.(url.protocol === "https:" ? "https" : "http");
  if (!http) return undefined;
  const { Agent, request } = http as typeof import("node:https");
  const { localAddress, ca, connectionsMax = CONNECTIONS_MAX } = options;
  const agent = new Agent({ keepAlive: true, maxSockets: connectionsMax, scheduling: "lifo", ca });
  // An IPv6 address has brackets in a URL only.
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const { port } = url;
  return {
    send({ method, path, headers, body }, answered, failed) {
      try {
        const sent = request({ host, port, method, path, headers, agent, localAddress });
        sent.on("response", (response) => readAnswer(response, answered, failed));
        sent.on("error", failed).end(body);
        return () => sent.destroy();
      } catch (error) {
        queueMicrotask(() => failed(error));
        return () => undefined;
      }
    },
    close: () => agent.destroy(),
  };
}

function readAnswer(
  response: IncomingMessage,
  answered: (answer: HttpAnswer) => void,
  failed: (error: unknown) => void,
): void {
  const chunks: Buffer[] = [];
  let length = 0;
  response.on("error", failed);
  response.on("data", (chunk: Buffer) => {
    length += chunk.length;
    if (length > ANSWER_BYTES_MAX) response.destroy(tooLarge());
    else chunks.push(chunk);
  });
  response.on("end", () =>
    answered({
      status: response.statusCode ?? 0,
      // Node.js joins the values of every repeated header except `set-cookie`.
      headers: response.headers as HttpAnswer["headers"],
      bodyText: Buffer.concat(chunks).toString("utf8"),
    }),
  );
}
