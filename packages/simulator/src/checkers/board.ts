/**
 * I2 and I6 for the board, against a model without any index: the verified changes are applied in order to a list of posts.
 * Every reply, write, credential and effect must be what the model gives for the client that asked, and every query result
 * must be the model's at some moment while the query was under way.
 */
import { canonicalJson, type ChangeRecord, failureIn, parseStored, REPAIR_OPERATION } from "@redoubt/shared";
import type { BoardInput } from "../board/application.ts";
import { BUGGY_RANK, FIRST_POSTS, PAGE, type Post, PRUNED_MAX } from "../board/contract.ts";
import { isOutcome, isResponseTo } from "../observation/failure-responses.ts";
import { type Checker, type ClientOperation, type Violation, verifiedChanges } from "../observation/observation.ts";

const sorted = (posts: readonly Post[], author: string | undefined): Post[] =>
  posts
    .filter((post) => author === undefined || post.author === author)
    .sort((left, right) => right.rank - left.rank || (left.id < right.id ? -1 : 1));

export const checkBoard: Checker = (observation) => {
  const violations: Violation[] = [];
  const asked = new Map(observation.operations.map((operation) => [operation.requestId, operation]));
  const states: (readonly Post[])[] = [FIRST_POSTS];
  const writers: Pick<ClientOperation, "invokedAt" | "completedAt">[] = [];
  const replies = new Map<string | undefined, string>();
  for (const { record, requestId } of verifiedChanges(observation)) {
    const operation = asked.get(requestId);
    if (record?.ticket.body.operation === REPAIR_OPERATION) {
      states.push(repaired(states.at(-1) ?? [], record));
      writers.push({ invokedAt: 0, completedAt: undefined });
    }
    if (!record || !operation) continue;
    replies.set(requestId, record.reply);
    const { posts, flaw } = apply(states.at(-1) ?? [], operation, record);
    // A pinned read takes effect before its place in the order. Its moment is checked below.
    if (flaw && !(record.ticket.body.pin && states.some((earlier) => !apply(earlier, operation, record).flaw)))
      violations.push({ invariant: "I2", detail: `${operation.operation} ${requestId} was accepted with ${flaw}` });
    if (operation.operation === "read") continue;
    states.push(posts);
    writers.push(operation);
  }
  for (const { requestId, operation, status = 0, replyText = "" } of observation.operations) {
    const reply = replies.get(requestId) ?? "";
    const isOfFailure = (status === 409 && isOutcome(status, replyText)) || (status > 0 && failureIn(reply));
    if (isOfFailure && !isResponseTo(reply, status, replyText))
      violations.push({
        invariant: "I3",
        detail: `${operation} ${requestId} got ${replyText}, which is not its outcome`,
      });
  }
  for (const read of observation.operations) {
    if (read.operation !== "read" || read.status !== 200) continue;
    const first =
      writers.findLastIndex(({ completedAt = Number.POSITIVE_INFINITY }) => completedAt < read.invokedAt) + 1;
    const later = writers.findIndex(({ invokedAt }) => invokedAt > (read.completedAt ?? 0));
    const possible = states.slice(first, later < 0 ? undefined : later + 1);
    if (!possible.some((posts) => pageOf(posts, read.input) === canonicalJson(JSON.parse(read.replyText ?? ""))))
      violations.push({
        invariant: "I6",
        detail: `read ${read.id} got ${read.replyText}, which matches no state during the read`,
      });
  }
  return violations;
};

/** From the input, because a part that is sent again writes nothing. */
function repaired(posts: readonly Post[], { input, reply }: ChangeRecord): readonly Post[] {
  if ((JSON.parse(reply) as { status: number }).status !== 200) return posts;
  const { writes } = JSON.parse(input) as { writes: { object: string; value: Post | null }[] };
  const kept = posts.filter(({ id }) => !writes.some(({ object }) => object === `post/${id}`));
  return [...kept, ...writes.flatMap(({ value }) => value ?? [])];
}

function pageOf(posts: readonly Post[], { author, offset = 0 }: BoardInput): string {
  const all = sorted(posts, author);
  const rows = all.slice(offset, offset + PAGE).map((post) => `${post.id} by ${post.author.toUpperCase()}`);
  return canonicalJson({ rows, count: all.length });
}

interface Expected {
  readonly status: number;
  readonly body?: unknown;
  /** The name of the constraint that it conflicts with. */
  readonly conflict?: string;
  /** Of posts and credentials. */
  readonly writes: Readonly<Record<string, unknown>>;
  readonly effects?: readonly unknown[];
  /** The members that it may read. */
  readonly members?: readonly string[];
}

function expectedOf(
  posts: readonly Post[],
  { operation, client, input }: ClientOperation,
  made: Post | undefined,
): Expected {
  const { rank, password, code = made?.code } = input as BoardInput;
  if (operation === "read") {
    const { author, offset = 0 } = input as BoardInput;
    const members = sorted(posts, author)
      .slice(offset, offset + PAGE)
      .map((post) => `member/${post.author}`);
    return { status: 200, body: JSON.parse(pageOf(posts, input)), writes: {}, members };
  }
  if (operation === "password")
    return { status: 200, body: {}, writes: { [`$credential/${client}`]: { verifier: password } } };
  if (operation === "prune") {
    const own = sorted(posts, client).slice(0, PRUNED_MAX);
    return { status: 200, body: own.length, writes: Object.fromEntries(own.map(({ id }) => [`post/${id}`, null])) };
  }
  if (rank === BUGGY_RANK) return { status: 500, writes: {} };
  const { id = made?.id } = input as BoardInput;
  if (posts.some((post) => post.id === id)) return { status: 409, conflict: "key", writes: {} };
  const holder = posts.find((post) => post.code === code);
  if (holder && operation === "claim") return { status: 422, writes: {}, members: [`member/${holder.author}`] };
  if (holder) return { status: 409, conflict: "code", writes: {} };
  const effects = operation === "post" ? [{ payload: { id } }] : [];
  return { status: 200, body: { id, code }, writes: { [`post/${id}`]: { id, code, rank, author: client } }, effects };
}

function apply(
  before: readonly Post[],
  operation: ClientOperation,
  record: ChangeRecord,
): { posts: Post[]; flaw?: string } {
  const written = (pattern: RegExp): [string, unknown][] =>
    record.writes
      .filter(({ object }) => pattern.test(object))
      .map(({ object, bytes }) => [object, JSON.parse(parseStored(bytes).text)]);
  const changed = new Map(written(/^post\//) as [string, Post | null][]);
  const made = [...changed.values()].filter((post) => post !== null);
  const posts = [...before.filter(({ id }) => !changed.has(`post/${id}`)), ...made];
  const expected = expectedOf(before, operation, made[0]);
  const { status, body } = JSON.parse(record.reply) as { status: number; body: unknown };
  const differs = (one: unknown, other: unknown): boolean => canonicalJson(one) !== canonicalJson(other);
  const failure = failureIn(record.reply);
  const flaws = {
    "a duplicate unique value": new Set(posts.map(({ code }) => code)).size < posts.length,
    "a wrong reply": status !== expected.status || (status === 200 && differs(body, expected.body)),
    "a wrong conflict": (failure?.kind === "conflict" ? failure.conflict.name : undefined) !== expected.conflict,
    "wrong values": differs(Object.fromEntries(written(/^(post|member|\$credential)\//)), expected.writes),
    "a wrong effect": differs(
      written(/^\$effect\//).map(([, value]) => value),
      expected.effects ?? [],
    ),
    "a read outside its scope": record.reads.some(
      ({ object }) => object.startsWith("member/") && !expected.members?.includes(object),
    ),
  };
  return { posts, flaw: Object.entries(flaws).find(([, isFound]) => isFound)?.[0] };
}
