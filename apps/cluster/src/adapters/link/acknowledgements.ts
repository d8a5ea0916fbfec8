/**
 * Detects connections that died without a reset. TCP retransmits into a partition for a quarter of an hour, with pauses
 * of up to two minutes, and sends no keep-alive probes meanwhile. On a link between hosts the receiver therefore answers
 * incoming data with a byte now and then, and the sender reconnects when these stop.
 */
import type { TLSSocket } from "node:tls";

export const STALL_TIMEOUT_MS = 5_000;
const ACKNOWLEDGE_AFTER_MS = 500;
const ACKNOWLEDGEMENT = Buffer.from([6]);

/** The receiver's side. One that has paused reading acknowledges all the same: backpressure is not a failure. */
export function acknowledgeData(socket: TLSSocket): void {
  let timer: NodeJS.Timeout | undefined;
  const schedule = (): void => {
    timer ??= setTimeout(() => {
      timer = undefined;
      // A sender that does not read cannot make this side's buffer grow.
      if (socket.writable && socket.writableLength === 0) socket.write(ACKNOWLEDGEMENT);
      if (socket.isPaused()) schedule();
    }, ACKNOWLEDGE_AFTER_MS).unref();
  };
  socket.on("data", schedule).on("pause", schedule);
  socket.once("close", () => clearTimeout(timer));
}

/** The sender's side. Returns the function to call after each write. */
export function expectAcknowledgements(socket: TLSSocket, timeoutMs: number): () => void {
  let timer: NodeJS.Timeout | undefined;
  const clear = (): void => {
    clearTimeout(timer);
    timer = undefined;
  };
  socket.on("data", clear).once("close", clear);
  return () => {
    timer ??= setTimeout(() => {
      const expired = timer;
      // If this process was paused, the acknowledgement has arrived and is read first.
      setImmediate(() => timer === expired && socket.destroy());
    }, timeoutMs).unref();
  };
}
