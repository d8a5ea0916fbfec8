/**
 * A failed request hurts nobody else (I14): a principal whose input is not the cause is never sanctioned, n failing
 * requests discard at most n + 2 honest servers, and fresh accounts neither get past a restriction nor open the circuit.
 */
import type { Checker } from "../../observation/observation.ts";

const EXTRA_DISCARDS_MAX = 2;

export const checkFailures: Checker = ({ failures }) => {
  if (!failures) return [];
  const { undeserved, failing, discards, repeated, unrestricted, wasOpenedByFresh } = failures;
  return [
    ...undeserved.map(({ principal, what }) => `${principal} sent no failing input, but was sanctioned: ${what}`),
    ...(discards > failing.size + EXTRA_DISCARDS_MAX
      ? [`${failing.size} failing requests discarded ${discards} servers`]
      : []),
    ...repeated.map((requestId) => `request ${requestId} failed, and ran again without a passing shadow run`),
    ...unrestricted.map(
      (requestId) => `request ${requestId} of a fresh account cost a server after its operation had failed`,
    ),
    ...(wasOpenedByFresh ? ["fresh accounts opened the circuit breaker"] : []),
  ].map((detail) => ({ invariant: "I14", detail }));
};
