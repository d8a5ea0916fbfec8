/** The console's and the administration API's ports on the test's loopback. They lead to whichever host is chosen. */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Host } from "./host.ts";
import { splice } from "./splice.mjs";

export class ManagerPorts {
  readonly #chosen: () => Host | undefined;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  constructor(chosen: () => Host | undefined) {
    this.#chosen = chosen;
  }

  async open(port: number): Promise<void> {
    const forwarded = new Map<Host, Promise<number>>();
    const server = createServer(async (socket) => {
      this.#sockets.add(socket);
      socket.on("error", () => undefined).once("close", () => this.#sockets.delete(socket));
      const host = this.#chosen();
      if (!host) return void socket.destroy();
      const localPort = forwarded.get(host) ?? host.forward(port);
      forwarded.set(host, localPort);
      splice(socket, connect(await localPort, "127.0.0.1"));
    });
    this.#servers.push(server);
    await once(server.listen(port, "127.0.0.1"), "listening");
  }

  /** Makes clients connect again, to the host that is chosen then. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
    this.disconnect();
  }
}
