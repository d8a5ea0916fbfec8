/** Whether a run of the simulator has caught a mutant. */

/** @typedef {{ seeds: number, seed?: number, invariant?: string, detail?: string }} Outcome */

/** A patch that uses a name which no longer exists throws one of these before it can break its rule. */
const OUTDATED = /^(ReferenceError|TypeError)\b/;

/**
 * @param {Outcome | undefined} violation the first one; undefined if there was none
 * @returns {{ isCaught: boolean, text: string }}
 */
export function verdictOf(violation) {
  if (!violation) return { isCaught: false, text: "MISSED" };
  const { seed, invariant, detail = "" } = violation;
  if (OUTDATED.test(detail)) return { isCaught: false, text: `MISSED, because its patch is outdated: ${detail}` };
  return { isCaught: true, text: `caught by seed ${seed}: ${invariant}: ${detail}` };
}
