/** Connects the intake of the regulator's events (facts) to the rest of the manager. */
import { requestTitle } from "@redoubt/application";
import type { Manager } from "./manager.ts";
import { FactIntake } from "./quarantine/facts.ts";
import { writersOf } from "./quarantine/writers.ts";

/** @param needsTwoPersons whether a request quarantined for this reason needs a second person for its release */
export function factIntakeOf(manager: Manager, needsTwoPersons: (reason: string) => boolean): FactIntake {
  const { database, feed, incidents, regulator, membership, registry, contract, server } = manager;
  return new FactIntake({
    database,
    feed,
    incidents,
    regulator,
    nodeOf: (name) => membership.nodeOf(name),
    titleOf(operation, payload) {
      try {
        return requestTitle(contract, operation, JSON.parse(payload));
      } catch {
        return requestTitle(contract, operation, undefined);
      }
    },
    severityOf: (reason) => (needsTwoPersons(reason) ? "high" : "low"),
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

/** The quarantine reasons for which a release needs two people. */
export function twoPersonReasons(settings: ReadonlyMap<string, unknown>): ReadonlySet<string> {
  const reasons = settings.get("quarantine.twoPersons");
  return new Set(Array.isArray(reasons) ? reasons.filter((reason) => typeof reason === "string") : []);
}
