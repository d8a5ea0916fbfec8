/** The requests and queries with which the manager carries out the steps of an index build. */
import { randomUUID } from "node:crypto";
import { BATCH_OBJECT } from "@redoubt/application/internal";
import type { IndexBuildStep, CallResult } from "@redoubt/protocol";
import {
  type ChangedObjects,
  INDEX_BUILD_OPERATION,
  INDEX_PRINCIPAL,
  type RequestId,
  type SystemReplyMessage,
  type SystemRequestMessage,
} from "@redoubt/shared";
import { z } from "zod";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import { METADATA_TIMEOUT_MS, type StateLink } from "../../links/state-link.ts";

type SystemRequest = Omit<SystemRequestMessage, "kind" | "query" | "inputText"> & { readonly input: unknown };
type SystemReply = Pick<SystemReplyMessage, "status" | "bodyText" | "outcome">;

export interface BuildLinks {
  /** Undefined when the regulator does not answer. */
  readonly request: (request: SystemRequest) => Promise<SystemReply | undefined>;
  readonly state: Pick<StateLink, "askAny">;
  readonly regulator: Pick<RegulatorLink, "readLog">;
}

const pageSchema = z.object({
  markerVersion: z.int(),
  slot: z.int(),
  objects: z.array(z.string()),
  slots: z.array(z.int()).optional(),
});
const countSchema = z.object({ count: z.int() });
const DETAIL_MAX = 500;
const COUNT_TIMEOUT_MS = 20_000;
const LIST_TIMEOUT_MAX_MS = 128_000;

/**
 * To find the few objects that changed during a long pass, a master reads all of their type. That can outlast any fixed
 * timeout, so the timeout grows until an answer comes, and stays for the rest of the pass.
 */
export function changeLister({ state }: Pick<BuildLinks, "state">) {
  let [since, timeoutMs] = [0, METADATA_TIMEOUT_MS];
  return async ({ query }: Extract<IndexBuildStep, { kind: "list" }>): Promise<ChangedObjects | undefined> => {
    if (query.since !== since) [since, timeoutMs] = [query.since, METADATA_TIMEOUT_MS];
    const answer = await state.askAny({ ...query, marker: BATCH_OBJECT }, timeoutMs);
    if (answer === undefined) timeoutMs = Math.min(LIST_TIMEOUT_MAX_MS, 4 * timeoutMs);
    return pageSchema.safeParse(answer).data;
  };
}

/** Undefined if a master does not answer in time. */
export async function countObjects({ state }: BuildLinks, prefixes: readonly string[]): Promise<number | undefined> {
  let total = 0;
  for (const prefix of prefixes) {
    const { data } = countSchema.safeParse(await state.askAny({ kind: "count", prefix }, COUNT_TIMEOUT_MS));
    if (!data) return undefined;
    total += data.count;
  }
  return total;
}

export interface Caller {
  readonly operation: string;
  readonly applicationVersion: string;
  /** Of the version choice in force. */
  readonly order: number;
}

export async function callBuilder(
  links: BuildLinks,
  { operation, applicationVersion, order }: Caller,
  { names, pauses }: Extract<IndexBuildStep, { kind: "call" }>,
): Promise<CallResult> {
  const key = randomUUID();
  const input = operation === INDEX_BUILD_OPERATION ? { objects: names } : { drop: names };
  const indexStep = { order, pauses };
  const reply = await links.request({
    principal: INDEX_PRINCIPAL,
    operation,
    applicationVersion,
    indexStep,
    key,
    input,
  });
  if (reply?.status === 200) return { kind: "done", key, reply: JSON.parse(reply.bodyText) };
  if (!reply || isTemporary(reply)) return { kind: "retry" };
  const isTooLarge = reply.status === 413 || reply.status === 422;
  return { kind: isTooLarge ? "too-large" : "failed", detail: await causeOf(links, reply) };
}

const isTemporary = ({ status, outcome, bodyText }: SystemReply): boolean =>
  outcome === "closed" ? bodyText.includes("/too-many-attempts") : status === 429 || status >= 500;

/** The regulator's log has the error or the failed check, which its reply leaves out. */
async function causeOf({ regulator }: BuildLinks, reply: SystemReply): Promise<string> {
  const { requestId, title } = JSON.parse(reply.bodyText) as { requestId?: RequestId; title?: string };
  const page = requestId && (await regulator.readLog("L1", 1, requestId).catch(() => undefined));
  const [entry] = page ? page.entries : [];
  if (!entry) return `a request of the build got ${reply.status} (${title})`;
  return `request ${requestId} failed with ${entry.check}: ${String(entry.detail).slice(0, DETAIL_MAX)}`;
}
