/**
 * Passes on one connection's frames, and lets the process do its other work in between. Node.js reads up to 2 MiB from a
 * socket before it runs a timer, so a server that works through a backlog would send no heartbeat for seconds.
 */
import type { Duplex } from "node:stream";
import { FrameDecoder, type FrameViolation } from "./frames.ts";

/** After frames have taken this long, the next ones wait for a turn of the event loop. */
const SLICE_MS = 100;

export interface FrameReaderOptions {
  readonly frameBytesMax: number;
  readonly onFrame: (frame: Buffer) => void;
  readonly onViolation: (violation: FrameViolation) => void;
}

export class FrameReader {
  readonly #socket: Duplex;
  #isPaused = false;
  #isYielding = false;
  #workedMs = 0;

  constructor(socket: Duplex, { frameBytesMax, onFrame, onViolation }: FrameReaderOptions) {
    this.#socket = socket;
    const decoder = new FrameDecoder(frameBytesMax, onFrame);
    socket.on("data", (piece: Buffer) => {
      const sliceStartedAt = performance.now() - this.#workedMs;
      let at = 0;
      // The handler of a frame may close the connection; the rest is then dropped.
      while (at < piece.length && !socket.destroyed && this.#workedMs < SLICE_MS) {
        at = decoder.read(piece, at);
        if (decoder.violation !== undefined) {
          socket.destroy();
          onViolation(decoder.violation);
        }
        this.#workedMs = performance.now() - sliceStartedAt;
      }
      if (this.#workedMs >= SLICE_MS && !socket.destroyed) this.#yield(piece.subarray(at));
    });
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#isYielding) this.#socket.resume();
  }

  #yield(rest: Buffer): void {
    this.#isYielding = true;
    this.#socket.pause();
    if (rest.length > 0) this.#socket.unshift(rest);
    setImmediate(() => {
      this.#isYielding = false;
      this.#workedMs = 0;
      if (!this.#isPaused) this.#socket.resume();
    });
  }
}
