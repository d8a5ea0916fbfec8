/**
 * Detects another local process's exit immediately, without polling. The other process listens on a socket in the
 * cluster's folder and this one connects. No data is sent; the kernel closes the connection when either exits. If no
 * connection can be made, polling is the fallback.
 */
import { rmSync } from "node:fs";
import { createConnection, createServer, type Server, type Socket } from "node:net";

/** Linux and macOS truncate longer socket paths. */
const PATH_BYTES_MAX = 103;
const HOLDERS_MAX = 64;

const isUsable = (path: string): boolean => process.platform !== "win32" && Buffer.byteLength(path) <= PATH_BYTES_MAX;

/** Listens for other processes' connections for as long as this process lives. */
export function offerLifeLine(path: string): Server | undefined {
  if (!isUsable(path)) return undefined;
  // Remove a socket file left by a killed process.
  rmSync(path, { force: true });
  const server = createServer((socket) => socket.on("error", () => undefined).resume());
  server.maxConnections = HOLDERS_MAX;
  server.on("error", () => undefined);
  server.listen(path);
  return server.unref();
}

export class LifeLine {
  readonly #onBroken: () => void;
  #path: string | undefined;
  #socket: Socket | undefined;
  #isHeld = false;

  constructor(onBroken: () => void) {
    this.#onBroken = onBroken;
  }

  /** True while the process at the other end is alive. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Connects to this path only, and reconnects if the connection broke. */
  hold(path: string): void {
    if (this.#socket && this.#path === path) return;
    this.close();
    if (!isUsable(path)) return;
    const socket = createConnection(path).unref();
    this.#path = path;
    this.#socket = socket;
    socket.on("connect", () => {
      this.#isHeld = this.#socket === socket;
    });
    socket.on("error", () => undefined);
    socket.on("close", () => {
      if (this.#socket !== socket) return;
      const wasHeld = this.#isHeld;
      this.#socket = undefined;
      this.#isHeld = false;
      if (wasHeld) this.#onBroken();
    });
    socket.resume();
  }

  close(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#isHeld = false;
    socket?.destroy();
  }
}
