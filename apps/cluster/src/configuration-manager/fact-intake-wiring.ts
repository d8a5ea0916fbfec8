/** Connects the intake of the regulator's events (facts) to the rest of the manager. */
import type { Manager } from "./manager.ts";
import { FactIntake } from "./quarantine/review/facts.ts";
import { writersOf } from "./quarantine/review/writers.ts";

export function factIntakeOf(manager: Manager): FactIntake {
  const { database, feed, incidents, regulator, membership, registry, quarantine, server } = manager;
  return new FactIntake({
    database,
    feed,
    incidents,
    regulator,
    nodeOf: (name) => membership.nodeOf(name),
    titleOf: (operation, payload) => quarantine.titleOf(operation, payload),
    severityOf: (reason) => quarantine.twoPersonRule.severityOf(reason),
    writersOf: (objects) => writersOf(manager.state, objects),
    discard: (name, incarnation, because) => {
      manager.isolation.discard(name, incarnation, because);
      manager.failures.discarded(registry.server(name), incarnation);
    },
    misbehaved: (fact) => manager.convictions.take(fact),
    onFailure: (error) =>
      server.log.error(
        { error: error instanceof Error ? error.stack : error },
        "the regulator's events could not be recorded; retrying",
      ),
  });
}
