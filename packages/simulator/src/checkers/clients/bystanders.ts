/**
 * Checks that a client that never attacks does not suffer for sharing a batch or a chain with an attacker (I9): it is not
 * blocked, its requests are not quarantined, and a failed test is not blamed on its request if an honest server ran that.
 * `liveness.ts` checks that it gets every reply, and `replay.ts` that the replies are right.
 */
import type { Checker } from "../../observation/observation.ts";

export const checkBystanders: Checker = ({ sanctions = [], mayFrame = false }) =>
  sanctions
    .filter(({ kind }) => kind === "blamed" || !mayFrame)
    .map(({ kind, client, cause }) => ({
      invariant: "bystander",
      detail: `${client} never attacked, but was ${kind}: ${cause}`,
    }));
