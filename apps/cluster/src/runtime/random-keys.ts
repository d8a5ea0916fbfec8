/**
 * Random 32-byte keys and seeds. Every request needs one, so they are fetched in batches: a hundred cost as much as
 * one.
 */
import { randomFillSync } from "node:crypto";

const KEY_BYTES = 32;
const KEYS_AT_ONCE = 128;

/** Returns a function that yields a new hexadecimal key on each call. */
export function randomKeys(): () => string {
  const stock = Buffer.alloc(KEY_BYTES * KEYS_AT_ONCE);
  let at = stock.length;
  return () => {
    if (at === stock.length) {
      randomFillSync(stock);
      at = 0;
    }
    at += KEY_BYTES;
    return stock.toString("hex", at - KEY_BYTES, at);
  };
}
