/** Names and titles of all drill behaviours, for code that lists and starts drills. */

export interface DrillTitle {
  readonly name: string;
  readonly title: string;
}

const drill = (name: string, title: string): DrillTitle => ({ name, title });

const EXECUTION: readonly DrillTitle[] = [
  drill("A1", "wrong reply, correct state"),
  drill("A2", "correct reply, wrong state"),
  drill("A3", "wrong reply and wrong state that are consistent with each other"),
  drill("A4", "a different change sent to one replica (equivocation)"),
  drill("A5", "a change sent to at most t replicas"),
  drill("A6", "one change sent to t+1 replicas and another to the rest"),
  drill("A7", "an old version overwritten or deleted"),
  drill("A8", "wrong parents, and skipped or reused version numbers"),
  drill("A9", "a write outside the request's scope"),
  drill("A10", "reads outside the request's scope"),
  drill("A11", "undeclared reads"),
  drill("A12", "another client's secret in the reply"),
  drill("A13", "another client's secret in the reply, encoded"),
  drill("A14", "a write to a read-only object"),
  drill("A15", "one object omitted from a declared set"),
  drill("A16", "a crash after sending a change to only some replicas"),
  drill("A17", "a reply without its change"),
  drill("A18", "requests accepted and never answered"),
  drill("A19", "a worker that spins, exhausts memory or starts processes"),
  drill("A20", "a flood of valid-looking requests"),
  drill("A21", "a flood of changes without a ticket"),
  drill("A22", "a correct reply sent repeatedly and to several acceptance test servers"),
  drill("A23", "results for requests that were never dispatched to the server"),
  drill("A24", "replay of old changes and tickets"),
  drill("A25", "changes from an expired epoch"),
  drill("A26", "use of another execution server's ticket"),
  drill("A27", "a change under another client's request ID"),
  drill("A28", "messages that only other components may send"),
  drill("A29", "a worker that opens a socket to exfiltrate data"),
  drill("A30", "a worker that connects to a master's database"),
  drill("A31", "misbehaviour on one client's requests only"),
  drill("A32", "misbehaviour once in a hundred requests"),
  drill("A33", "a dormant implant that waits for its trigger"),
  drill("A34", "invalid frames and unknown messages"),
  drill("A35", "a server that keeps writing after losing its leases"),
  drill("A36", "a result that would crash the acceptance test"),
  drill("A37", "false refusals of every request"),
  drill("A38", "an object omitted from a multi-object result"),
  drill("A39", "a repair of history that no administrator authorised"),
];

const OTHERS: readonly DrillTitle[] = [
  drill("B1", "a tester that passes wrong results"),
  drill("B2", "a tester that fails correct results"),
  drill("B3", "a tester that gives no verdict"),
  drill("B4", "a replica that answers with a wrong checksum"),
  drill("B5", "a replica that omits its access log"),
  drill("B6", "a replica that serves stale or corrupt copies"),
  drill("B7", "a replica that forges stored replies"),
  drill(
    "B8",
    "a client that replays, floods, squats on request IDs, smuggles requests, forges its address and poisons signatures",
  ),
];

/** C1 to C10 need a cluster that serves examples/conduit, C11 to C13 examples/billing, and C14 examples/accounts. All others need the bank. */
const SERVICES: readonly DrillTitle[] = [
  drill("C1", "a query result with a row omitted"),
  drill("C2", "a query result with a row added"),
  drill("C3", "a query result with its rows reordered"),
  drill("C4", "a phantom: a query result that misses a newly inserted row"),
  drill("C5", "a unique value stored twice"),
  drill("C6", "a reference outside the declared scope"),
  drill("C7", "a change made under another user's identity"),
  drill("C8", "a forged credential"),
  drill("C9", "an effect that the acceptance test does not accept"),
  drill("C10", "an object omitted from an index"),
  drill("C11", "a provider's refusal turned into a success"),
  drill("C12", "a provider's webhook with another amount"),
  drill("C13", "a search for the providers' secrets"),
  drill("C14", "a reset code mailed to another address"),
];

const FAULTS: readonly DrillTitle[] = [
  drill("F1", "crash of the execution server that holds the leases"),
  drill("F2", "simultaneous crash of t state replicas"),
  drill("F3", "crash of the primary state master with pending versions"),
  drill("F4", "crash of the primary regulator"),
  drill("F5", "crash of the primary manager"),
  drill("F6", "crash of an acceptance test server during tests"),
  drill("F7", "one-way and two-way network partitions of a replica, the primary master and the lease holder"),
  drill("F8", "links that delay, drop, reorder and duplicate messages"),
  drill("F9", "the lease holder, then the primary master, paused for 30 s"),
  drill("F10", "clock skew of an hour in each direction, and 10 % clock drift"),
  drill("F11", "disk faults: slowness, short writes, a full disk, an I/O error and flipped bits"),
  drill("F12", "a master's database killed, then restored from an old copy"),
  drill("F13", "simultaneous crash of every server and database, except the manager and node agents"),
  drill("F14", "rolling upgrade, membership change and rejuvenation under load"),
];

export const DRILL_TITLES: readonly DrillTitle[] = [...EXECUTION, ...OTHERS, ...SERVICES, ...FAULTS];

export function titleOfDrill(name: string): DrillTitle {
  const found = DRILL_TITLES.find((each) => each.name === name);
  if (!found) throw new Error(`${name}: one of ${DRILL_TITLES.map((each) => each.name).join(", ")} expected`);
  return found;
}
