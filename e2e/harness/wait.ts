import { setTimeout as pause } from "node:timers/promises";

/** Polls until the probe returns something other than undefined or false. An error counts as no value. */
export async function until<Value>(
  what: string,
  limitMs: number,
  probe: () => Value | undefined | false | Promise<Value | undefined | false>,
  pollMs = 100,
): Promise<Value> {
  const deadline = performance.now() + limitMs;
  for (let last = ""; ; await pause(pollMs)) {
    try {
      const found = await probe();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      last = `: ${(error as Error).message}`;
    }
    if (performance.now() > deadline) throw new Error(`${what}: not within ${limitMs / 1000} s${last}`);
  }
}

export { pause };
