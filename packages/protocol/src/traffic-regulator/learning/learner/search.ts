/** Searches that spend few probes, because each costs a worker process. */
import type { Probing } from "./oracle.ts";

/** A list that cannot be made shorter than this is not taken apart further: its size is what matters. */
export const PARTS_MAX = 20;

/** Delta debugging: removes as many items as it can while the rest still fails. */
export function* shrink<Item>(
  all: readonly Item[],
  fails: (kept: readonly Item[]) => Probing<boolean>,
): Probing<readonly Item[]> {
  let items = all;
  while (items.length > 4) {
    const middle = Math.ceil(items.length / 2);
    if (yield* fails(items.slice(0, middle))) items = items.slice(0, middle);
    else if (yield* fails(items.slice(middle))) items = items.slice(middle);
    else break;
  }
  let isLastRound = false;
  for (let size = items.length > 8 ? Math.ceil(items.length / 4) : 1; ; size = Math.ceil(size / 2)) {
    const before = items.length;
    for (let at = 0; at < items.length;) {
      const rest = items.toSpliced(at, size);
      if (yield* fails(rest)) items = rest;
      else at += size;
    }
    // An item may have been needed only because of a later one that is gone now.
    if (size === 1 && !isLastRound && items.length < before && items.length <= 6) isLastRound = true;
    else if (size === 1 || (items.length > PARTS_MAX && items.length > before / 2 && before / size > 6)) return items;
  }
}

/** A power of two near the geometric mean while the ends are far apart, since limits often are one. */
function between(good: number, bad: number): number {
  const power = 2 ** Math.round((Math.log2(Math.max(1, good)) + Math.log2(Math.max(1, bad))) / 2);
  return power > good && power < bad ? power : Math.ceil(good / 2 + bad / 2);
}

/** Narrows down the smallest whole number that fails, given `good < bad`. Returns one that is known to fail. */
export function* bisect(
  from: { readonly good: number; readonly bad: number },
  fails: (value: number) => Probing<boolean>,
  stepsMax = 14,
): Probing<number> {
  let { good, bad } = from;
  for (let step = 0; step < stepsMax && bad - good > Math.max(1, Math.abs(bad) / 256); step++) {
    // Honest callers often go right up to a limit, so the first step tries the next value.
    const value = step === 0 && good >= 16 ? Math.floor(good) + 1 : between(good, bad);
    if (yield* fails(value)) bad = value;
    else good = value;
  }
  return bad;
}
