/**
 * Checks exactly-once execution in the state itself (I4). According to every master, a request's stamp is in exactly
 * one verified version of each account it wrote, however often the request was sent. A rejected request leaves no
 * stamp.
 */
import { verifiedRequests } from "@redoubt/shared";
import type { Account } from "../../bank.ts";
import {
  type Checker,
  isRepeatedGenesis,
  type Observation,
  type Violation,
  verifiedChanges,
} from "../../observation/observation.ts";
import { footprintOf } from "./serializability.ts";

export const checkOneEffect: Checker = (observation) => [...checkStamps(observation), ...checkEveryMaster(observation)];

function checkStamps(observation: Observation): Violation[] {
  const violations: Violation[] = [];
  const effects = new Map<string, number>();
  for (const { record } of verifiedChanges(observation)) {
    for (const { object, bytes } of record?.writes ?? []) {
      const { stamp } = JSON.parse(bytes) as Account;
      const name = `${stamp} in ${object}`;
      effects.set(name, (effects.get(name) ?? 0) + 1);
    }
  }
  for (const [name, times] of effects)
    if (times > 1) violations.push({ invariant: "I4", detail: `${name}: ${times} effects of one request` });
  const stamped = new Set([...effects.keys()].map((name) => name.split(" in ")[0]));
  // An attacker's copy of an answered request has the same stamp. An effect of its own would be a second one.
  for (const { status, input } of observation.operations) if (status === 200) stamped.delete(input.stamp);
  for (const operation of observation.operations) {
    const { stamp } = operation.input;
    if ((operation.status === 403 || operation.status === 422) && stamped.has(stamp))
      violations.push({ invariant: "I4", detail: `${stamp} ended with ${operation.status} and has an effect` });
    if (operation.status !== 200) continue;
    for (const object of footprintOf(operation).writes) {
      if (!effects.has(`${stamp} in ${object}`))
        violations.push({ invariant: "I4", detail: `${stamp} was answered and has no effect in ${object}` });
    }
  }
  return violations;
}

/** No two masters, in any of their incarnations, verified different changes of one request. */
function checkEveryMaster(observation: Observation): Violation[] {
  const { decisions } = observation;
  const violations: Violation[] = [];
  const repeats = verifiedChanges(observation).filter((change) => isRepeatedGenesis(observation, change));
  const chosen = new Map<string, string>();
  for (const [master, stream] of decisions) {
    const verified = stream
      .flatMap((slot) => slot.decisions)
      .flatMap((decision) => (decision.kind === "verified" ? verifiedRequests(decision) : []));
    for (const { change } of verified) {
      const { requestId, digest } = change;
      if (repeats.some((repeat) => repeat.requestId === requestId && repeat.digest === digest)) continue;
      const other = chosen.get(requestId);
      if (other !== undefined && other !== digest)
        violations.push({ invariant: "I4", detail: `${master}: ${requestId} has another verified change elsewhere` });
      chosen.set(requestId, digest);
    }
  }
  return violations;
}
