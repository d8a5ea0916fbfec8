/** Connects the intake of the regulator's events (facts) to the rest of the manager. */
import { FactIntake } from "./quarantine/intake/facts.ts";
import { writersOf } from "./quarantine/intake/writers.ts";
import type { Failures } from "./overview/health/failures.ts";
import type { Base } from "./base-wiring.ts";
import type { Security } from "./security-wiring.ts";

export function factIntakeOf(
  base: Base,
  { quarantine, isolation, convictions }: Security,
  failures: Failures,
): FactIntake {
  const { database, feed, incidents, regulator, membership, registry, state, server } = base;
  return new FactIntake({
    database,
    feed,
    incidents,
    regulator,
    nodeOf: (name) => membership.nodeOf(name),
    titleOf: (operation, payload) => quarantine.titleOf(operation, payload),
    severityOf: (reason) => quarantine.twoPersonRule.severityOf(reason),
    writersOf: (objects) => writersOf(state, objects),
    discard: (name, incarnation, because) => {
      isolation.discard(name, incarnation, because);
      failures.discarded(registry.server(name), incarnation);
    },
    misbehaved: (fact) => convictions.take(fact),
    onFailure: (error) =>
      server.log.error(
        { error: error instanceof Error ? error.stack : error },
        "the regulator's events could not be recorded; retrying",
      ),
  });
}
