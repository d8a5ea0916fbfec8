import { setTimeout as pause } from "node:timers/promises";

/**
 * Polls until the probe returns something other than undefined or false. An error counts as no value.
 * @template Value
 * @param {string} what
 * @param {number} limitMs
 * @param {() => Value | undefined | false | Promise<Value | undefined | false>} probe
 * @returns {Promise<Value>}
 */
export async function until(what, limitMs, probe, pollMs = 100) {
  const deadline = performance.now() + limitMs;
  for (let last = ""; ; await pause(pollMs)) {
    try {
      const found = await probe();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      last = `: ${/** @type {Error} */ (error).message}`;
    }
    if (performance.now() > deadline) throw new Error(`${what}: not within ${limitMs / 1000} s${last}`);
  }
}
