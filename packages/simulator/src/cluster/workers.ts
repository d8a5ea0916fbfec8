/**
 * Simulated execution workers and acceptance workers, which run application code as pure functions with delayed
 * results. A Byzantine execution server's adversary tampers with its workers here. The shell around them stays honest;
 * the world tampers with a shell's messages when it sends them.
 */
import type { Adversary, ExecutionOutcome } from "@redoubt/adversary";
import type { AcceptanceTestEffect, DerivedOutcome, DeriveEffect, ExecutionServerEffect } from "@redoubt/protocol";
import type { Secret, ServerName, Verdict } from "@redoubt/shared";
import {
  type AcceptanceRecord,
  type Account,
  acceptanceFailure,
  type BankInput,
  type BankReply,
  canonical,
  execute,
  TOXIC,
} from "../bank.ts";
import { deriveBoard, executeBoard, testBoard } from "../board/application.ts";
import { isBoard } from "../board/versions.ts";
import type { WorldPlan } from "../world-plan.ts";

export type ExecuteEffect = Extract<ExecutionServerEffect, { kind: "execute" }>;

const parse = (bytes: string | null): Account | null => (bytes === null ? null : (JSON.parse(bytes) as Account));

/** Input for the execution server's core once the worker is done. */
export function runExecution(
  effect: ExecuteEffect,
  adversary: Adversary | undefined,
  loot: Map<string, string>,
): { readonly kind: string } {
  const { execution, operation } = effect;
  const failed = (reason: "crash" | "thrown", detail: string): { kind: string } =>
    ({ kind: "failed", execution, reason, detail, alsoInside: [] }) as { kind: string };
  if (operation === "crash") return failed("crash", "worker ended");
  try {
    return compute(effect, adversary, loot);
  } catch (error) {
    // A compromised server's untested writes may be unreadable for the application.
    return failed("thrown", String(error));
  }
}

function compute(
  effect: ExecuteEffect,
  adversary: Adversary | undefined,
  loot: Map<string, string>,
): { readonly kind: string } {
  const { execution, operation, input, principal } = effect;
  for (const { object, bytes } of effect.provided) if (bytes !== null) loot.set(object, bytes);
  const honest = isBoard(effect.applicationVersion) ? executeBoard(effect) : executeBank(effect);
  const outcome = adversary?.bendExecution?.({ operation, input, principal, loot }, honest) ?? honest;
  return { kind: "finished", execution, ...outcome } as { kind: string };
}

function executeBank(effect: ExecuteEffect): ExecutionOutcome {
  const { operation } = effect;
  const provided = new Map(effect.provided.map(({ object, bytes }) => [object, parse(bytes)]));
  const result = execute(operation, JSON.parse(effect.input) as BankInput, provided, effect.applicationVersion);
  const miscount = operation === "pay" && [...provided.values()].some((each) => each?.stamp.startsWith(TOXIC)) ? 1 : 0;
  return {
    reply: { status: result.reply.status, body: canonical(result.reply.body) },
    reads: [...provided.keys()],
    writes: result.writes.map(({ object, value }) => ({
      object,
      value: canonical({ ...value, balance: value.balance + miscount }),
    })),
  };
}

/** What the world does to the tests of each server. */
export type Testers = Pick<WorldPlan, "findsSecret" | "isSlow" | "objects">;

export const secretsFoundBy = (
  { findsSecret }: Testers,
  replica: ServerName,
  change: AcceptanceTestEffect,
): Secret[] => (findsSecret?.(replica, change) ? [{ text: "secret", object: "account/0", field: "holder" }] : []);

/** The acceptance worker's verdict. */
export function runTest(effect: AcceptanceTestEffect, tester: ServerName, testers: Testers): Verdict {
  if (!effect.isPatient && testers.isSlow?.(tester, effect)) return { kind: "unable", detail: "the test timed out" };
  if (testers.objects?.(tester, effect) || (effect.secrets ?? secretsFoundBy(testers, tester, effect)).length > 0)
    return { kind: "fail", check: "leak", detail: "the reply contains a confidential text" };
  if (isBoard(effect.applicationVersion)) return testBoard(effect);
  const denied = effect.accesses.find(({ granted }) => !granted);
  if (denied) return { kind: "fail", check: "access-log", detail: `asked for ${denied.object}` };
  try {
    const record: AcceptanceRecord = {
      version: effect.applicationVersion,
      principal: effect.principal,
      operation: effect.operation,
      input: JSON.parse(effect.input) as BankInput,
      reads: new Map(effect.reads.map(({ object, bytes }) => [object, parse(bytes)])),
      writes: effect.writes.map(({ object, before, after }) => ({
        object,
        before: parse(before),
        after: JSON.parse(after) as Account,
      })),
      reply: JSON.parse(effect.reply) as { status: number; body: BankReply },
    };
    const check = acceptanceFailure(record);
    return check === undefined
      ? { kind: "pass" }
      : { kind: "fail", check, detail: `${effect.operation} failed ${check}` };
  } catch {
    return { kind: "fail", check: "malformed", detail: "reply or state is not JSON of the expected shape" };
  }
}

/** What a replica's test thread computes for a derived read. */
export function runDerive(effect: DeriveEffect): {
  readonly kind: "derived";
  readonly name: string;
  readonly outcome: DerivedOutcome;
} {
  const { name, read, versions } = effect;
  if (isBoard(read.applicationVersion)) return { kind: "derived", name, outcome: deriveBoard(effect) };
  const provided = new Map(versions.map(({ object, bytes }) => [object, parse(bytes)]));
  const { reply } = execute(read.operation, JSON.parse(read.input) as BankInput, provided, read.applicationVersion);
  return { kind: "derived", name, outcome: { kind: "reply", text: canonical(reply) } };
}
