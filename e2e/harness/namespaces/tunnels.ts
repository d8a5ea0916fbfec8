/** TCP connections between the test's loopback and one host's network. */
import { type ChildProcess, spawn } from "node:child_process";
import { on, once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { PATH } from "../command.ts";
import type { Namespaces } from "./namespaces.ts";
import { splice } from "./splice.mjs";

const RELAY = fileURLToPath(new URL("socket-relay.mjs", import.meta.url));

export interface ForwardOptions {
  /** As the host sees it. The default is its loopback. */
  readonly address?: string;
  /** The port on the test's loopback. The default is any free one. */
  readonly localPort?: number;
}

export class Tunnels {
  readonly #namespaces: () => Namespaces | undefined;
  readonly #servers: Server[] = [];
  /** The test's port for each port of the host. */
  readonly #exposed = new Map<number, number>();
  #relay: ChildProcess | undefined;

  /** @param namespaces undefined while the host is off */
  constructor(namespaces: () => Namespaces | undefined) {
    this.#namespaces = namespaces;
  }

  async forward(port: number, { address = "127.0.0.1", localPort = 0 }: ForwardOptions): Promise<number> {
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      // A client that chose its own loopback address keeps it.
      const from = socket.remoteAddress === "127.0.0.1" ? undefined : socket.remoteAddress;
      const relay = this.#running();
      if (!relay) socket.destroy();
      else relay.send({ kind: "connect", address, port, from }, socket, (error) => error && socket.destroy());
    });
    this.#servers.push(server);
    await once(server.listen(localPort, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  }

  async expose(address: string, port: number, localPort: number): Promise<void> {
    const relay = this.#running();
    if (!relay) throw new Error("the host is off");
    this.#exposed.set(port, localPort);
    relay.send({ kind: "listen", address, port });
    for await (const [message] of on(relay, "message", { signal: AbortSignal.timeout(30_000) }))
      if (message.kind === "listening" && message.port === port) return;
  }

  /** Closes the open connections. Forwarded ports work again after the next boot. */
  interrupt(): void {
    this.#relay?.kill("SIGKILL");
    this.#relay = undefined;
  }

  close(): void {
    this.interrupt();
    for (const server of this.#servers) server.close();
  }

  #running(): ChildProcess | undefined {
    const namespaces = this.#namespaces();
    if (this.#relay || !namespaces) return this.#relay;
    this.#relay = spawn("nsenter", ["--target", String(namespaces.pid), "--net", "--", process.execPath, RELAY], {
      env: { PATH },
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    return this.#relay.on("message", ({ port }: { port: number }, socket?: unknown) => {
      if (socket) splice(socket as Socket, connect(this.#exposed.get(port) ?? 0, "127.0.0.1"));
    });
  }
}
