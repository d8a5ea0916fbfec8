/** Relays HTTP to the S3 server, and disturbs chosen requests as a bad network would. */
import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import { ADDRESS } from "./server.ts";

/** `hold` never answers, `reset` closes the connection at once, `cut` in the middle of the answer, and `flip` changes a bit of it. */
export type Fault = "hold" | "reset" | "cut" | "flip";

export interface Relay {
  readonly endpoint: string;
  /** The faults so far. */
  readonly applied: readonly Fault[];
  close(): Promise<void>;
}

export async function startRelay(
  port: number,
  serverPort: number,
  faultOf: (request: IncomingMessage, applied: readonly Fault[]) => Fault | false,
): Promise<Relay> {
  const applied: Fault[] = [];
  const server = createServer((incoming, outgoing) => {
    const fault = faultOf(incoming, applied);
    if (fault) applied.push(fault);
    if (fault === "reset") incoming.socket.destroy();
    if (fault === "hold" || fault === "reset") return;
    const { method, url: path, headers } = incoming;
    const forwarded = request({ host: ADDRESS, port: serverPort, method, path, headers }, async (answer) => {
      const body = Buffer.concat(await answer.toArray().catch(() => []));
      outgoing.writeHead(answer.statusCode ?? 502, answer.headers);
      if (fault === "flip") body.writeUInt8(body.readUInt8(100) ^ 1, 100);
      if (fault === "cut") outgoing.write(body.subarray(0, body.length >> 1), () => outgoing.destroy());
      else outgoing.end(body);
    });
    incoming.once("error", () => forwarded.destroy()).pipe(forwarded.once("error", () => outgoing.destroy()));
  });
  await once(server.listen(port, ADDRESS), "listening");
  return {
    endpoint: `http://${ADDRESS}:${port}`,
    applied,
    async close() {
      server.close().closeAllConnections();
      await once(server, "close");
    },
  };
}
