/** I8: a master truncates its log only through a slot that a majority has stored, because it then counts it as decided. */
import type { Checker } from "../../observation/observation.ts";

export const checkTruncations: Checker = ({ truncations }) =>
  truncations
    .filter(({ storedBy, fewestVoters }) => 2 * storedBy.length <= fewestVoters)
    .map(({ server, through, storedBy }) => ({
      invariant: "I8",
      detail: `${server} truncated its log through slot ${through}, which only ${storedBy.length} of the masters had stored`,
    }));
