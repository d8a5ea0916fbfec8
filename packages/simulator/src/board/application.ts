/** The board as the cores see it, its execution worker and its acceptance worker. */
import type { ExecutionOutcome } from "@redoubt/adversary";
import {
  BATCH_OBJECT,
  batchReply,
  correlationOf,
  deriveRead,
  emitterOf,
  factsOfTicket,
  judgeStored,
  namedData,
  nextBatch,
  type OperationContract,
  OperationSteps,
  objectContractOf,
  ParsedObjects,
  parseObject,
  type QueryRows,
  refusalProblem,
  resolveScope,
  runTrusted,
  StoredData,
  type StoredRead,
  userOf,
} from "@redoubt/application/internal";
import {
  type AcceptanceTestEffect,
  type ApplicationPort,
  type DerivedOutcome,
  type DeriveEffect,
  GENESIS_OPERATION,
  type Hasher,
  objectClusterOf,
} from "@redoubt/protocol";
import { canonicalJson, composeStored, fail, INDEX_PRINCIPAL, ok, type Verdict } from "@redoubt/shared";
import type { ExecuteEffect } from "../cluster/workers.ts";
import type { Post } from "./contract.ts";
import { boardOf } from "./versions.ts";

export interface BoardInput {
  readonly stamp: string;
  readonly id?: string;
  readonly author?: string;
  readonly offset?: number;
  readonly rank?: number;
  readonly code?: string;
  /** Sealed, as the regulator's driver hands it to the core. */
  readonly password?: string;
}

export const boardGenesis = (version: string): string[] =>
  boardOf(version).contract.genesis.map(({ object }) => object);

export function boardPort(hasher: Hasher, version: string): ApplicationPort {
  const { contract } = boardOf(version);
  const data = new StoredData(contract);
  const genesis = new Map(contract.genesis.map(({ object, value }) => [object, canonicalJson(value)]));
  const linked = objectClusterOf(hasher, "board");
  return {
    version,
    data,
    evaluateAccess(operation, inputText, ticket) {
      const input = JSON.parse(inputText) as { readonly objects?: readonly string[] };
      if (operation !== GENESIS_OPERATION) return data.declare(operation, input, ticket);
      const { objects = [] } = input;
      if (!objects.every((object) => genesis.has(object))) return fail("objects: only first objects expected");
      return ok(objects.map((object) => ({ object, mode: "create" as const })));
    },
    clusterOf: (object) => (correlationOf(contract, object) === undefined ? undefined : linked),
    isReadOnly: (operation) => operation === "read",
    hasNoHandler: (operation) => operation === "place",
    homeOf: () => undefined,
    deadlineMsOf: () => 500,
    genesisValue: (object) => genesis.get(object),
  };
}

const NEVER_READS = (): never => {
  throw new Error("only a handler reads through its transaction");
};

/** What an honest worker computes. The product's own worker is asynchronous, which nothing in the simulator may be. */
export function executeBoard(effect: ExecuteEffect): ExecutionOutcome {
  const { contract, routines } = boardOf(effect.applicationVersion);
  const operation = contract.operations[effect.operation] as OperationContract;
  const input = JSON.parse(effect.input) as BoardInput;
  const values = new Map(
    effect.provided.map(({ object, bytes }) => [object, parseObject(object, bytes ?? "null").value]),
  );
  const facts = factsOfTicket(effect);
  const scope = resolveScope({ contract, operation, input }, facts, (object) => values.get(object));
  if (scope.kind === "failed" || scope.missing.length > 0) throw new Error("the scope was not provided");
  const data = namedData(scope.results, (object) => values.get(object)).data as Readonly<Record<string, unknown>>;
  const outcome = (body: unknown, writes: readonly { object: string; value: unknown }[] = [], status = 200) => ({
    reply: { status, body: canonicalJson(body) },
    reads: scope.reads,
    writes: writes.map(({ object, value }) => ({
      object,
      value: composeStored(objectContractOf(contract, object)?.version ?? 1, canonicalJson(value)),
    })),
  });
  if (effect.principal === INDEX_PRINCIPAL) {
    const batch = nextBatch(contract, JSON.parse(effect.input), (object) => values.get(object));
    return outcome(batchReply(batch, data.conflicts), [{ object: BATCH_OBJECT, value: batch }]);
  }
  if (operation.name === "place") {
    const { principal, now } = effect;
    const request = { contract, operation, routine: routines.get("place"), hasHandler: false, input, principal, now };
    const steps = new OperationSteps({ ...request, deriveId: facts.id }, scope, NEVER_READS);
    const result = runTrusted(steps, values, String);
    if (!result || !("kind" in result)) return outcome(result?.reply.body, result?.writes);
    if (!effect.verifiesFailures) throw new Error(result.detail);
    return { ...outcome(null, [], 500), failure: result };
  }
  const user = userOf(effect.principal);
  if (operation.name === "read") {
    const page = data.page as QueryRows<Post, number>;
    const nameOf = (author: string) => (values.get(`member/${author}`) as { name: string } | null)?.name;
    return outcome({ rows: page.map(({ id, author }) => `${id} by ${nameOf(author)}`), count: page.count });
  }
  if (operation.name === "password")
    return outcome({}, [{ object: `$credential/${user}`, value: { verifier: input.password } }]);
  if (operation.name === "prune") {
    const own = data.own as readonly Post[];
    return outcome(
      own.length,
      own.map(({ id }) => ({ object: `post/${id}`, value: null })),
    );
  }
  if (data.holder) return outcome(refusalProblem(contract, operation, "taken"), [], 422);
  // An execution server does not fetch a unique value that is made from the new ID.
  const made = { id: facts.id("$new"), code: input.code ?? `code-${facts.id("$new").slice(0, 12)}` };
  const effects = operation.effects ? emitterOf({ contract, operation }, facts)("posted", { id: made.id }) : [];
  return outcome(made, [{ object: `post/${made.id}`, value: { ...made, author: user, rank: input.rank } }, ...effects]);
}

/** Shared by all testers: its contents affect no verdict. */
const parsed = new ParsedObjects();

export function testBoard(effect: AcceptanceTestEffect): Verdict {
  const outcome = judgeStored(boardOf(effect.applicationVersion), effect, parsed.parse);
  return outcome.pass ? { kind: "pass" } : { kind: "fail", check: outcome.check, detail: outcome.detail };
}

export function deriveBoard({ read, versions, results }: DeriveEffect): DerivedOutcome {
  const stored = { ...read, reads: versions, results: results as StoredRead["results"] };
  const outcome = deriveRead(boardOf(read.applicationVersion), stored, parsed.parse);
  return outcome.pass ? { kind: "reply", text: outcome.text } : { kind: "failed", ...outcome };
}
