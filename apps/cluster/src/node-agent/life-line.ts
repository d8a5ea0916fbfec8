/**
 * Detects another local process's exit immediately, without polling. The other process listens on a socket in the
 * cluster's folder and this one connects. No data is sent; the kernel closes the connection when either exits. If no
 * connection can be made, polling is the fallback.
 */
import { rmSync } from "node:fs";
import { createConnection, createServer, type Server, type Socket } from "node:net";

/** Longer paths of sockets are cut off, on Linux and on macOS. */
const PATH_BYTES_MAX = 103;
const HOLDERS_MAX = 64;

const isUsable = (path: string): boolean => process.platform !== "win32" && Buffer.byteLength(path) <= PATH_BYTES_MAX;

/** For others to hold, as long as this process lives. */
export function offerLifeLine(path: string): Server | undefined {
  if (!isUsable(path)) return undefined;
  // What a killed process left.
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

  /** The process at its other end lives. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Holds this one and no other; again where it broke. */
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
