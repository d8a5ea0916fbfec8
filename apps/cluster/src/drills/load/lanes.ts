/**
 * The drill clients' model of the bank. A lane is a pair of customers used only by this drill, one request at a time,
 * so every balance and reply is predictable to the cent. Money moves only within a pair, so the bank's total is
 * unchanged.
 */
import { isDeepStrictEqual } from "node:util";
import type { Outcome } from "@redoubt/client";
import type { LaneOperationName } from "../catalogue.ts";

export interface Customer {
  readonly customer: number;
  readonly holder: string;
  readonly checking: number;
  readonly savings: number;
}

export interface Lane {
  first: Customer;
  second: Customer;
  /** Requests sent so far. */
  asked: number;
  /** A lane stops after an unknown outcome or a wrong transfer reply, because its model may then be wrong. */
  state: "idle" | "waiting" | "ended";
}

export interface LaneOperation {
  readonly lane: Lane;
  readonly operation: LaneOperationName;
  readonly input: Readonly<Record<string, number>>;
  /** Both customers after the operation. */
  readonly after: { readonly first: Customer; readonly second: Customer };
}

/** `right`: the reply the model predicts. `wrong`: the cluster released another reply. `harmed`: no reply came. */
export type Judgement = "right" | "wrong" | "harmed";

/** Amounts differ from request to request, so that one reply cannot pass for another. */
const AMOUNTS = 97;

/** The next request of an idle lane. */
export function nextOperation(lane: Lane, operations: readonly LaneOperationName[]): LaneOperation {
  const operation = operations[lane.asked % operations.length] ?? "balance";
  const { first, second } = lane;
  // Even rounds move money one way, odd ones the other; reads look at the side that changed last.
  const isForward = Math.floor(lane.asked / operations.length) % 2 === 0;
  const [source, target] = isForward ? [first, second] : [second, first];
  if (operation !== "transfer") {
    return { lane, operation, input: { customer: target.customer }, after: { first, second } };
  }
  const amount = Math.min(1 + (lane.asked % AMOUNTS), source.checking);
  const given = { ...source, checking: source.checking - amount };
  const taken = { ...target, checking: target.checking + amount };
  const after = isForward ? { first: given, second: taken } : { first: taken, second: given };
  return { lane, operation, input: { from: source.customer, to: target.customer, amount }, after };
}

export function judge(operation: LaneOperation, outcome: Outcome): Judgement {
  if (outcome.kind === "no-answer" || isClusterProblem(outcome.body)) return "harmed";
  if (outcome.status !== 200) return "wrong";
  return isExpected(operation, outcome.body) ? "right" : "wrong";
}

/** Applies the outcome to the lane. */
export function conclude(operation: LaneOperation, judgement: Judgement): void {
  const { lane, after } = operation;
  lane.asked++;
  // A read changes nothing, so the model holds whatever the reply was.
  const isSound = judgement === "right" || (judgement === "wrong" && operation.operation !== "transfer");
  lane.state = isSound ? "idle" : "ended";
  if (judgement === "right") Object.assign(lane, after);
}

const PROBLEM_TYPE_BASE = "https://redoubt.dev/problems/";

/** Rejected, not ready, overloaded…: an answer of the cluster, not of the bank. */
function isClusterProblem(body: unknown): boolean {
  const type = (body as { type?: unknown } | null)?.type;
  return typeof type === "string" && type.startsWith(PROBLEM_TYPE_BASE);
}

function isExpected({ operation, input, after }: LaneOperation, body: unknown): boolean {
  const seen = [after.first, after.second].find(({ customer }) => customer === (input.customer ?? input.from));
  if (seen === undefined) throw new Error("an operation names no customer of its lane");
  const { customer, checking, savings } = seen;
  if (operation === "balance") return isDeepStrictEqual(body, { customer, checking, savings });
  if (operation === "transfer") return isDeepStrictEqual(body, { ...input, checking });
  return isDeepStrictEqual(readStatement(body), seen);
}

const STATEMENT =
  /^Statement of \d{4}-\d{2}-\d{2} for (.+), customer (\d+)\. Checking: (\d+) cents\. Savings: (\d+) cents\.$/;

/** Parses a statement strictly: any extra content, such as another name, makes it unreadable. */
export function readStatement(body: unknown): Customer | undefined {
  const { customer, text, ...more } = (body ?? {}) as { customer?: unknown; text?: unknown };
  const match = typeof text === "string" ? STATEMENT.exec(text) : null;
  if (match === null || Object.keys(more).length > 0 || Number(match[2]) !== customer) return undefined;
  return {
    customer: Number(match[2]),
    holder: match[1] ?? "",
    checking: Number(match[3]),
    savings: Number(match[4]),
  };
}

/** One request of the drill's clients, as they saw it. */
export interface SeenRequest {
  readonly requestId: string | undefined;
  readonly startedAt: number;
  readonly answeredAt: number;
  readonly judgement: Judgement;
  /** What it got instead of the right reply. */
  readonly got?: string;
}
