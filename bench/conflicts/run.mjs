/** `npm run bench:conflicts`: a cluster's CPU time for a conflict, relative to a successful write. bench/README.md has the method. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { createClient } from "@redoubt/client";
import { LocalCluster } from "../../e2e/harness/local-cluster.ts";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { readFlags } from "../flags.mjs";
import { componentsOf, cpuBetween, cpuOf } from "../processes.mjs";

const RATIO_MAX = 1.5;
const USAGE = `npm run bench:conflicts -- [--rounds 4] [--requests 400] [--callers 16] [--json]
Measures the CPU time of a whole cluster for a conflict and for a successful write of the same operation. Exits with 1 if
a conflict costs more than ${RATIO_MAX} times as much, is quarantined or opens an epoch.
  --rounds    turns of each kind of request, besides one to warm up
  --requests  requests in a turn
  --callers   concurrent requests
`;
const OPERATIONS = { change: "issue-by-change", handler: "issue-by-handler" };
/** Conflicts are spread over this many stored tickets, as writes are spread over new ones. */
const STORED = 1_000;
const ROWS_MAX = 100;
/** The masters verify and store a turn's last batches after their replies. */
const SETTLE_MS = 400;
/** Events reach the manager's feed a moment later. */
const EVENTS_MS = 2_000;

const { flags, refuse } = readFlags("bench:conflicts", USAGE, {
  rounds: { type: "string", default: "4" },
  requests: { type: "string", default: "400" },
  callers: { type: "string", default: "16" },
  data: { type: "string", default: "" },
  "port-base": { type: "string", default: "" },
  json: { type: "boolean", default: false },
});

/** @param {"rounds" | "requests" | "callers"} name @param {number} max */
function whole(name, max) {
  const value = /^\d+$/.test(flags[name]) ? Number(flags[name]) : 0;
  return value >= 1 && value <= max ? value : refuse(`--${name}: expected a whole number from 1 to ${max}`);
}

const [rounds, requests, callers] = [whole("rounds", 100), whole("requests", 10_000), whole("callers", 100)];
if (flags.data === "") refuse("--data: expected a folder");
const cluster = new LocalCluster({
  data: flags.data,
  portBase: Number(flags["port-base"]) || (await freePortBlock()),
});

/** @typedef {ReturnType<typeof createClient>} Client */
/** @typedef {{ id: string, seat: string, price: number }} Ticket */

const ticketOf = (/** @type {string} */ name) => ({ id: name, seat: name, price: 10 });

/** By kind of request: its ticket, made from a new one and a stored one. @type {Record<string, (fresh: Ticket, stored: Ticket) => Ticket>} */
const KINDS = {
  write: (fresh) => fresh,
  unique: (fresh, { seat }) => ({ ...fresh, seat }),
  key: (fresh, { id }) => ({ ...fresh, id }),
  invariant: (fresh) => ({ ...fresh, price: 0 }),
};

/** @param {Client} client @param {string} operation @param {Ticket[]} rows @param {number} expected */
async function issue(client, operation, rows, expected) {
  const outcome = await client.call(operation, { rows });
  const status = "status" in outcome ? outcome.status : undefined;
  if (status !== expected) throw new Error(`${operation}: expected ${expected}, got ${JSON.stringify(outcome)}`);
}

let sent = 0;

/** Returns the CPU time per request in microseconds. @param {Client} client @param {string} operation @param {string} kind */
async function measureTurn(client, operation, kind) {
  const components = componentsOf(await cluster.api.cluster.status.query());
  const before = cpuOf(components);
  const last = sent + requests;
  const call = async () => {
    while (sent < last) {
      const number = sent++;
      const ticket = KINDS[kind]?.(ticketOf(`new-${number}`), ticketOf(`old-${number % STORED}`));
      await issue(client, operation, ticket ? [ticket] : [], kind === "write" ? 200 : 409);
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  await pause(SETTLE_MS);
  return Object.values(cpuBetween(before, cpuOf(components))).reduce((sum, each) => sum + each, 0) / requests;
}

/** Every second round goes backwards, so that a drift of the machine's speed affects all kinds alike. @param {Client} client */
async function measure(client) {
  const turns = Object.entries(OPERATIONS).flatMap(([way, operation]) =>
    Object.keys(KINDS).map((kind) => ({ way, operation, kind, microseconds: 0 })),
  );
  for (let round = 0; round <= rounds; round++) {
    process.stderr.write(round === 0 ? "warming up\n" : `round ${round} of ${rounds}\n`);
    for (const turn of round % 2 === 0 ? turns : turns.toReversed()) {
      const microseconds = await measureTurn(client, turn.operation, turn.kind);
      if (round > 0) turn.microseconds += microseconds / rounds;
    }
  }
  return turns.map(({ way, kind, microseconds }) => {
    const write = turns.find((each) => each.way === way && each.kind === "write")?.microseconds ?? 0;
    return { way, kind, microseconds: Math.round(microseconds), ratio: Number((microseconds / write).toFixed(2)) };
  });
}

/** @param {Client} client */
async function run(client) {
  for (let from = 0; from < STORED; from += ROWS_MAX) {
    const rows = Array.from({ length: ROWS_MAX }, (_, index) => ticketOf(`old-${from + index}`));
    await issue(client, OPERATIONS.change, rows, 200);
  }
  await pause(EVENTS_MS);
  const { latest } = await cluster.api.cluster.events.query({ limit: 1 });
  const costs = await measure(client);
  await pause(EVENTS_MS);
  const epochs = (await cluster.events()).filter(
    ({ kind, number }) => kind === "epoch.opened" && number > latest,
  ).length;
  const quarantined = (await cluster.quarantine()).length;
  const missed = [
    ...costs.filter(({ ratio }) => !(ratio <= RATIO_MAX)).map(({ way, kind }) => `${way}, ${kind}: over ${RATIO_MAX}`),
    ...(quarantined > 0 ? ["requests were quarantined"] : []),
    ...(epochs > 0 ? ["epochs were opened"] : []),
  ];
  return { costs, quarantined, epochs, missed };
}

/** @param {Awaited<ReturnType<typeof run>>} results */
const linesOf = ({ costs, quarantined, epochs, missed }) => [
  ...costs.map(
    ({ way, kind, microseconds, ratio }) =>
      `${way.padEnd(8)} ${kind.padEnd(10)} ${String(microseconds).padStart(6)} µs  ${ratio.toFixed(2)}`,
  ),
  `Quarantined: ${quarantined}. Epochs opened: ${epochs}.`,
  ...missed.map((text) => `Missed: ${text}`),
];

for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]))
  process.once(signal, () => void cluster.stop().finally(() => process.exit(1)));

try {
  const { started } = await cluster.start(["--production", "--app", join(projectRoot, "e2e/applications/tickets")]);
  const client = createClient({ url: started.client.url, key: started.client.key });
  const results = await run(client).finally(() => client.close());
  process.stdout.write(`${flags.json ? JSON.stringify(results) : linesOf(results).join("\n")}\n`);
  process.exitCode = results.missed.length === 0 ? 0 : 1;
} catch (error) {
  const { message } = /** @type {Error} */ (error);
  process.stderr.write(`bench:conflicts: ${message}\n`);
  if (flags.json) process.stdout.write(`${JSON.stringify({ error: message })}\n`);
  process.exitCode = 1;
} finally {
  await cluster.stop();
}
