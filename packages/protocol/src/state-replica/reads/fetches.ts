/**
 * Serves objects and the chain tip to an execution server with a valid ticket. A fetch waits until the ticket's epoch is
 * installed, so it sees the same state against which batches of that epoch are judged.
 */
import {
  type Digest,
  type FetchedMessage,
  type FetchMessage,
  LIMITS,
  type ServerName,
  sizeOfPin,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { DeclaredScope } from "../../declared-scope.ts";
import { hasRightInput, isPinnedIn } from "../../well-formed.ts";
import { examineTicket, type Refusal, refuse } from "../admission/examination.ts";
import { sendRefusal } from "../admission/refusals.ts";
import type { Replica, Step } from "../context.ts";
import { tipOf } from "../storage/clusters.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { bytesOfVersion, findVersion } from "../storage/versions.ts";

const WAIT_MS = 1_000;
const WAITING_PER_SENDER_MAX = 1_024;
/** Limit on characters in waiting fetches, which are unauthenticated and may each be as large as a frame. */
const WAITING_CHARACTERS_PER_SENDER_MAX = 16 * 1024 * 1024;
/** Characters of values in one answer; the rest is asked for again. */
const ANSWER_CHARACTERS_MAX = LIMITS.frameBytesMax / 4;

interface WaitingFetch {
  readonly from: ServerName;
  readonly message: FetchMessage;
  readonly until: number;
}

const lengthOf = (texts: readonly string[]): number => texts.reduce((sum, text) => sum + 16 + text.length, 0);

function charactersOf({ ticket, input, objects, at }: FetchMessage): number {
  const clusters = ticket.body.clusters.reduce((sum, { members }) => sum + 64 + lengthOf(members), 0);
  return (
    4_096 +
    input.length +
    clusters +
    3 * sizeOfPin(ticket.body.pin) +
    lengthOf(objects) +
    lengthOf(at.map(({ object }) => object)) +
    128 * at.length
  );
}

export class WaitingFetches {
  #waiting: WaitingFetch[] = [];
  readonly #perSender = new Map<ServerName, { count: number; characters: number }>();

  /** Whatever does not fit is asked for again by an honest server. */
  add(fetch: WaitingFetch): void {
    const { count, characters } = this.#perSender.get(fetch.from) ?? { count: 0, characters: 0 };
    if (count >= WAITING_PER_SENDER_MAX || characters >= WAITING_CHARACTERS_PER_SENDER_MAX) return;
    this.#perSender.set(fetch.from, { count: count + 1, characters: characters + charactersOf(fetch.message) });
    this.#waiting.push(fetch);
  }

  takeAll(): WaitingFetch[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#perSender.clear();
    return waiting;
  }
}

/** After an epoch was installed or a key arrived. */
export function retryFetches(replica: Replica, step: Step): void {
  for (const { from, message, until } of replica.fetches.takeAll())
    if (until > step.now) answerWithRecords(replica, step, from, message, until);
}

export const receiveFetch = (replica: Replica, step: Step, from: ServerName, message: FetchMessage): void =>
  answerWithRecords(replica, step, from, message, step.now + WAIT_MS);

/** Starts over once the objects are loaded, because an epoch may have ended meanwhile. */
function answerWithRecords(replica: Replica, step: Step, from: ServerName, message: FetchMessage, until: number): void {
  const answer = (later: Step, needs: Needs) => answerFetch(replica, later, from, message, until, needs);
  withRecords(replica, step, answer, { sender: from });
}

function answerFetch(
  replica: Replica,
  step: Step,
  from: ServerName,
  message: FetchMessage,
  until: number,
  needs: Needs,
): void {
  const { ticket, objects, at } = message;
  if (objects.length > LIMITS.versionsPerChangeMax || at.length > LIMITS.versionsPerChangeMax) return;
  const examined = examineTicket(replica.examiner, from, ticket);
  if (examined.kind === "refuse") {
    sendRefusal(replica, step, from, ticket.body, examined);
    return;
  }
  if (examined.kind === "keyMissing" || !replica.applications.of(ticket.body.applicationVersion)) {
    replica.budgets.giveBack(from, step);
    replica.fetches.add({ from, message, until });
    return;
  }
  replica.budgets.grant(from, ticket.body, step);
  if (!hasRightInput(replica.hasher, message)) {
    const refusal = refuse("malformed", "the input does not match the ticket", "malformed");
    sendRefusal(replica, step, from, ticket.body, refusal, () => ({ ticketDigest: examined.ticketDigest }));
    return;
  }
  const scope = declaredScope(replica, message);
  const denied = logAccesses(replica, message, scope, examined.ticketDigest);
  if (denied) {
    sendRefusal(replica, step, from, ticket.body, denied, () => ({ ticketDigest: examined.ticketDigest }));
    return;
  }
  for (const { cluster, epoch } of ticket.body.clusters) {
    const { installed, opened } = replica.store.clusters.get(cluster);
    if (!replica.store.clusters.isMine(cluster)) continue;
    if (epoch < installed.epoch || epoch < opened.epoch) {
      sendRefusal(replica, step, from, ticket.body, refuse("stale-epoch", `cluster ${cluster} has a newer epoch`));
      return;
    }
    if (epoch > installed.epoch) {
      replica.fetches.add({ from, message, until });
      return;
    }
  }
  const { pin } = ticket.body;
  const fetched = pin
    ? composeFetched(replica, { ...message, objects: [], at: at.filter(isPinnedIn(pin)) }, () => true, needs)
    : composeFetched(replica, message, inScope(replica, message, scope, needs), needs);
  if (needs.size === 0) put(step, send("execution-server", from, fetched));
}

function declaredScope({ applications }: Replica, { ticket: { body }, input }: FetchMessage): DeclaredScope {
  const access = applications.of(body.applicationVersion)?.evaluateAccess(body.operation, input, body);
  return new DeclaredScope(access?.ok ? access.value : []);
}

/**
 * Objects that stored data chooses are served only if this replica's own versions lead to them: the newest ones, or those
 * that a shadow run names. Others are left out without blame, because a change may have moved the scope since the fetch was sent.
 */
function inScope(
  replica: Replica,
  message: FetchMessage,
  scope: DeclaredScope,
  needs: Needs,
): (object: string) => boolean {
  const { store, applications } = replica;
  const { ticket, input, objects, at } = message;
  const data = applications.of(ticket.body.applicationVersion)?.data;
  const asked = [...objects, ...at.map(({ object }) => object)];
  if (!asked.some((object) => scope.needsResolving(object))) return () => true;
  const named = new Map(at.map((reference) => [reference.object, reference]));
  const reached = new Set<string>();
  data?.resolve(ticket.body, input, (object) => {
    reached.add(object);
    const reference = named.get(object);
    if (reference) return bytesOfVersion(store, reference, needs)?.bytes;
    return store.objects.newest(object)?.bytes ?? null;
  });
  return (object) => reached.has(object) || !scope.needsResolving(object);
}

/**
 * Logs every requested object. One that the operation may not touch with the ticket's input denies the whole fetch,
 * because no correct server asks for it (drill A10).
 */
function logAccesses(
  replica: Replica,
  message: FetchMessage,
  scope: DeclaredScope,
  ticketDigest: Digest,
): Refusal | undefined {
  const { hasher, accesses } = replica;
  const { ticket, objects, at } = message;
  const asked = [...objects, ...at.map(({ object }) => object)].map(
    (object) =>
      ({
        object: object.slice(0, LIMITS.objectNameBytesMax),
        mode: "fetch",
        granted: scope.modeOf(object) !== undefined,
      }) as const,
  );
  accesses.add(hasher, ticket.body, ticketDigest, asked);
  const denied = asked.find(({ granted }) => !granted);
  return denied && refuse("scope", `fetch of ${denied.object}`, "read-outside-scope");
}

function composeFetched(
  replica: Replica,
  { fetch, ticket, objects, at }: FetchMessage,
  isInScope: (object: string) => boolean,
  needs: Needs,
): FetchedMessage {
  const { store, applications } = replica;

  const isServed = (object: string): boolean => {
    const cluster = applications.clusterOf(object);
    return cluster !== undefined && store.clusters.isMine(cluster) && isInScope(object);
  };
  const answer: FetchedMessage["objects"][number][] = [];
  let characters = 0;
  const add = (object: string, version: FetchedMessage["objects"][number]["version"]): void => {
    characters += 512 + (version?.bytes.length ?? 0);
    if (answer.length === 0 || characters <= ANSWER_CHARACTERS_MAX) answer.push({ object, version });
  };
  for (const object of objects) if (isServed(object)) add(object, store.objects.newest(object) ?? null);
  for (const reference of at) {
    if (isServed(reference.object)) add(reference.object, findVersion(store, reference, needs)?.version ?? null);
  }
  return { kind: "fetched", fetch, objects: answer, tip: tipOf(store.clusters.get(ticket.body.home)) };
}
