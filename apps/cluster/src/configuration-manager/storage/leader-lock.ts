/**
 * Leader election among managers (ADR 0027). The leader lock is a port: the operating system grants it to one process
 * at a time and releases it only when that process exits. No one has to guess whether a silent manager is dead; a hung
 * one is killed first.
 */
import { createConnection, createServer, type Server, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { ObserverClock } from "@redoubt/protocol";

const HOST = "127.0.0.1";
const BEAT_MS = 500;
const POLL_MS = 250;
const TRY_AGAIN_MS = 50;

export interface LeaderLockParts {
  readonly port: number;
  /** False during a cluster shutdown, when no manager may take over. */
  readonly mayTake: () => boolean;
  readonly silentMs: number;
  /** Called when the lock holder has sent no heartbeat for `silentMs`. */
  readonly onSilent: () => void;
}

export class LeaderLock {
  readonly #parts: LeaderLockParts;
  #server: Server | undefined;
  readonly #waiting = new Set<Socket>();

  constructor(parts: LeaderLockParts) {
    this.#parts = parts;
  }

  /** False while another process holds the lock. */
  async tryTake(): Promise<boolean> {
    if (!this.#parts.mayTake()) return false;
    const server = createServer((socket) => {
      // Sent from the main event loop, so heartbeats stop if it hangs.
      const beat = setInterval(() => socket.write("."), BEAT_MS);
      this.#waiting.add(socket);
      socket.on("close", () => {
        clearInterval(beat);
        this.#waiting.delete(socket);
      });
      socket.on("error", () => undefined).resume();
    });
    const isTaken = await new Promise<boolean>((resolve, reject) => {
      server.once("error", (error: NodeJS.ErrnoException) =>
        error.code === "EADDRINUSE" ? resolve(false) : reject(error),
      );
      server.listen({ port: this.#parts.port, host: HOST, exclusive: true }, () => resolve(true));
    });
    if (isTaken) this.#server = server.on("error", () => undefined);
    return isTaken;
  }

  /** Resolves once this process holds the lock. It keeps it until it exits, which protects its shutdown writes. */
  async take(): Promise<void> {
    while (!(await this.tryTake())) {
      await this.#othersEnd();
      await pause(TRY_AGAIN_MS);
    }
  }

  /** Releases the lock, as a process exit would. */
  async leave(): Promise<void> {
    const left = new Promise((resolve) => this.#server?.close(resolve) ?? resolve(undefined));
    for (const socket of this.#waiting) socket.destroy();
    await left;
  }

  /** Resolves when the connection to the lock holder closes or cannot be made. */
  #othersEnd(): Promise<void> {
    return new Promise((resolve) => {
      const clock = new ObserverClock(POLL_MS);
      let heardAtMs = clock.beat(performance.now());
      const socket = createConnection({ port: this.#parts.port, host: HOST });
      const timer = setInterval(() => {
        const now = clock.beat(performance.now());
        if (now - heardAtMs < this.#parts.silentMs) return;
        heardAtMs = now;
        this.#parts.onSilent();
      }, POLL_MS);
      socket.on("data", () => {
        heardAtMs = clock.at(performance.now());
      });
      socket.on("error", () => undefined);
      socket.on("close", () => {
        clearInterval(timer);
        resolve();
      });
    });
  }
}
