/**
 * A drill's clients and the bystanders. They read the initial balances while the cluster is healthy, then send requests at a steady
 * rate and check every reply.
 */
import { type Client, createClient, type Outcome, runLoad } from "@redoubt/client";
import { z } from "zod";
import type { CustomerPair, LaneOperationName } from "../catalogue.ts";
import { type ManagerChannel, until } from "../channel.ts";
import {
  conclude,
  type Customer,
  judge,
  type Lane,
  type LaneOperation,
  nextOperation,
  readStatement,
  type SeenRequest,
} from "./lanes.ts";

/** How long a request is retried with the same key before it counts as unanswered. */
const REQUEST_DEADLINE_MS = 30_000;
const KEY_KNOWN_LIMIT_MS = 5_000;
const FOREVER_MS = 3_600_000;
const REST_LIMIT_MS = 3_000;

const addedSchema = z.object({ key: z.string() });

export interface DrillTraffic {
  /** Resolves once `count` more requests have been answered correctly; false on timeout. */
  readonly answered: (count: number, limitMs: number) => Promise<boolean>;
  /** Resolves once a request that starts after this call has been answered correctly; false on timeout. */
  readonly servedFromNow: (limitMs: number) => Promise<boolean>;
  /** Pauses until {@link resume}. Resolves when no request is in flight, or after a timeout. */
  readonly rest: (limitMs?: number) => Promise<void>;
  readonly resume: () => void;
  /** Everything answered until now. */
  readonly seen: readonly SeenRequest[];
  /** Stops the load, waits for requests in flight and compares the balances. Resolves with all requests seen. */
  readonly finish: () => Promise<readonly SeenRequest[]>;
  /** Stops the load, whatever its state. */
  readonly end: () => Promise<void>;
}

export interface TrafficPlan {
  readonly customers: readonly CustomerPair[];
  readonly operations: readonly LaneOperationName[];
  readonly ratePerSecond: number;
}

export interface Credential {
  readonly name: string;
  readonly key: string;
}

/** Runs `work` with clients of its own, which are revoked afterwards. */
export async function withClients<Value>(
  channel: ManagerChannel,
  clientUrl: string,
  names: readonly string[],
  work: (clients: readonly Client[], credentials: readonly Credential[]) => Promise<Value>,
): Promise<Value> {
  const suffix = Date.now().toString(36);
  const added = names.map((name) => `${name}-${suffix}`);
  const clients: Client[] = [];
  const credentials: Credential[] = [];
  try {
    for (const client of added) {
      const { key } = addedSchema.parse(await channel.order({ kind: "addClient", client, roles: [] }));
      clients.push(createClient({ url: clientUrl, key }));
      credentials.push({ name: client, key });
    }
    return await work(clients, credentials);
  } finally {
    for (const client of clients) client.close();
    // If the drill killed the manager, the next manager revokes them.
    if (channel.hasManager) for (const client of added) await channel.order({ kind: "revokeClient", client });
  }
}

/** Runs `work` under load, and stops the load afterwards. */
export async function withTraffic<Value>(
  clients: readonly Client[],
  plan: TrafficPlan,
  work: (traffic: DrillTraffic) => Promise<Value>,
): Promise<Value> {
  const traffic = await startTraffic(clients, plan);
  try {
    return await work(traffic);
  } finally {
    await traffic.end();
  }
}

async function startTraffic(clients: readonly Client[], plan: TrafficPlan): Promise<DrillTraffic> {
  const [client] = clients;
  if (client === undefined) throw new RangeError("clients is empty, expected at least one");
  const lanes = await openLanes(clients, client, plan.customers);
  const seen: SeenRequest[] = [];
  const stopping = new AbortController();
  let isResting = false;
  const recordOutcome = (operation: LaneOperation, outcome: Outcome, startedAt: number, latencyMs: number): void => {
    const judgement = judge(operation, outcome);
    conclude(operation, judgement);
    const requestId = outcome.kind === "answer" ? outcome.requestId : undefined;
    const unexpected = judgement !== "right" && {
      got: reportUnexpected(`${operation.operation} ${JSON.stringify(operation.input)}`, outcome),
    };
    seen.push({ requestId, startedAt, answeredAt: startedAt + latencyMs, judgement, ...unexpected });
  };
  const load = runLoad({
    kind: "open",
    clients,
    ratePerSecond: plan.ratePerSecond,
    durationMs: FOREVER_MS,
    deadlineMs: REQUEST_DEADLINE_MS,
    signal: stopping.signal,
    makeOperation: (index) => (isResting ? undefined : takeIdle(lanes, index, plan.operations)),
    onResult: ({ operation, outcome, startedAt, latencyMs }) => recordOutcome(operation, outcome, startedAt, latencyMs),
  });
  const countRight = (): number => seen.filter(({ judgement }) => judgement === "right").length;
  return {
    seen,
    async rest(limitMs = REST_LIMIT_MS) {
      isResting = true;
      await until(limitMs, () => (lanes.some(({ state }) => state === "waiting") ? undefined : true));
    },
    resume() {
      isResting = false;
    },
    async answered(count, limitMs) {
      const wanted = countRight() + count;
      return (await until(limitMs, () => (countRight() >= wanted ? true : undefined))) ?? false;
    },
    servedFromNow: (limitMs) => servedFromNow(seen, limitMs),
    async end() {
      stopping.abort();
      await load;
    },
    async finish() {
      stopping.abort();
      await load;
      await compareBalances(client, lanes, recordOutcome);
      return seen;
    },
  };
}

/** Counting replies is not enough: after a pause, those of the requests in flight all arrive at once. */
export async function servedFromNow(seen: readonly SeenRequest[], limitMs: number): Promise<boolean> {
  const since = Date.now();
  const isServed = () => seen.some(({ judgement, startedAt }) => judgement === "right" && startedAt > since);
  return (await until(limitMs, () => isServed() || undefined)) ?? false;
}

/** The next idle lane's next request. */
function takeIdle(
  lanes: readonly Lane[],
  index: number,
  operations: readonly LaneOperationName[],
): LaneOperation | undefined {
  for (let tried = 0; tried < lanes.length; tried++) {
    const lane = lanes[(index + tried) % lanes.length];
    if (lane?.state !== "idle") continue;
    lane.state = "waiting";
    return nextOperation(lane, operations);
  }
  return undefined;
}

/** Writes the reply to the manager's log, and returns it. */
export function reportUnexpected(request: string, outcome: Outcome): string {
  const got = outcome.kind === "answer" ? `${outcome.status} ${outcome.bodyText.slice(0, 300)}` : outcome.reason;
  process.stderr.write(`drill: ${request} was answered ${got}\n`);
  return got;
}

/** Reads balances and holders while the cluster is healthy. Fails if the application is not the bank. */
async function openLanes(
  clients: readonly Client[],
  first: Client,
  customers: readonly CustomerPair[],
): Promise<Lane[]> {
  for (const client of clients)
    await until(KEY_KNOWN_LIMIT_MS, async () => {
      const outcome = await client.call("balance", { customer: 1 }, { deadlineMs: KEY_KNOWN_LIMIT_MS });
      return outcome.kind === "answer" && outcome.status !== 401 ? true : undefined;
    });
  return Promise.all(
    customers.map(async (pair) => ({
      first: await readCustomer(first, pair.first),
      second: await readCustomer(first, pair.second),
      asked: 0,
      state: "idle" as const,
    })),
  );
}

async function readCustomer(client: Client, customer: number): Promise<Customer> {
  const outcome = await client.call("statement", { customer }, { deadlineMs: REQUEST_DEADLINE_MS });
  const read = outcome.kind === "answer" && outcome.status === 200 ? readStatement(outcome.body) : undefined;
  if (read !== undefined) return read;
  const got = outcome.kind === "answer" ? `${outcome.status} ${outcome.bodyText.slice(0, 200)}` : outcome.reason;
  throw new Error(`before the drill, statement of customer ${customer}: a reply of examples/bank expected, got ${got}`);
}

/** This final check reveals any change that was never requested. */
async function compareBalances(
  client: Client,
  lanes: readonly Lane[],
  recordOutcome: (operation: LaneOperation, outcome: Outcome, startedAt: number, latencyMs: number) => void,
): Promise<void> {
  const sound = lanes.filter(({ state }) => state !== "ended");
  const expected = sound.flatMap((lane) => [lane.first, lane.second].map(({ customer }) => ({ lane, customer })));
  await Promise.all(
    expected.map(async ({ lane, customer }) => {
      const after = { first: lane.first, second: lane.second };
      const startedAt = Date.now();
      const outcome = await client.call("balance", { customer }, { deadlineMs: REQUEST_DEADLINE_MS });
      recordOutcome({ lane, operation: "balance", input: { customer }, after }, outcome, startedAt, outcome.latencyMs);
    }),
  );
}
