import { canonicalJson } from "@redoubt/shared";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { storedBytes } from "../../test-kit/cluster/stored-state.ts";
import type { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { storedOutput } from "../execution/stored-output.ts";
import { decideOperation } from "./decide-operation.ts";

/** Runs a request on the kit's state as an honest worker does. `record` is what testers get with a reported failure. */
export async function runAtWorker(
  kit: TestKit,
  { handlers, routines }: { handlers: object; routines: unknown },
  { principal, operation, input }: { principal: string; operation: string; input: object },
  contract = kit.contract,
) {
  const ticket = { operation, principal, now: 1, seed: "5".repeat(64) };
  const request = { ...ticket, input, requestId: "r", deriveId: factsOfTicket(ticket).id };
  const code = { contract, handlers, routines, describe: String, hasOwnUpgrades: false };
  const decided = await decideOperation({ ...request, ...code, read: (object) => kit.value(object) });
  const { reply, writes } = storedOutput(contract, operation, decided, () => null);
  const isOfHandler = operation in handlers && reply.status === 200;
  const wanted = isOfHandler ? { reply: `{"body":${reply.body},"status":200}`, writes } : undefined;
  const objects = new Set([...decided.reads, ...writes.map(({ object }) => object)]);
  const reads = [...objects].map((object) => ({ object, bytes: storedBytes(contract, object, kit.value(object)) }));
  const record = { ...ticket, applicationVersion: "", input: canonicalJson(input), reads, writes: [] };
  return { failure: decided.failure, wanted, writes, record };
}
