/** Drops the inputs and replies that the regulator has kept: those from before the retention horizon, or those of an erasure. */
import { anonymousAddressOf, type ErasedRequests, type LoggedInput, type RequestId } from "@redoubt/shared";
import { append } from "../context.ts";
import { removeSignature } from "./changes.ts";
import { dropJobs } from "./probes.ts";
import type { LearningContext } from "./state.ts";

/** Also called when the journal is replayed. Blocks, signatures and pending or held requests stay. */
export function eraseBefore({ logs, learning }: Pick<LearningContext, "logs" | "learning">, before: number): void {
  logs.eraseBefore(before);
  learning.sample.erase(({ at }) => at < before);
  for (const { requestId, queuedAt, state } of learning.reports.values())
    if (queuedAt < before && (state === "done" || state === "skipped")) learning.reports.delete(requestId);
}

/** A learned signature may quote its attack, so it goes too. Blocks and exact signatures, which are hashes, stay. */
export function onEraseRequests(regulator: LearningContext, requests: ErasedRequests): void {
  const { jobs, signatures } = regulator.learning;
  const named = new Set(requests.requestIds);
  for (const { requestId } of jobs) if (named.has(requestId)) dropJobs(regulator, requestId);
  for (const signature of signatures.all())
    if (named.has(signature.requestId))
      removeSignature(regulator, signature, "the request that it was learned from was erased");
  append(regulator, { kind: "requestsErased", ...requests });
  eraseRequests(regulator, requests);
}

/** Also called when the journal is replayed. */
export function eraseRequests(
  { logs, learning, applications }: Pick<LearningContext, "logs" | "learning" | "applications">,
  { requestIds, principals }: ErasedRequests,
): void {
  const names = new Set<string | undefined>([...requestIds, ...principals]);
  const isNamed = ({ requestId, clientId }: { requestId?: RequestId | undefined; clientId: string }): boolean =>
    names.has(requestId) || names.has(clientId);
  // Nothing records whom a read or an anonymous request was about, and these inputs are only examples. So all of those go.
  const isExample = (input: Pick<LoggedInput, "clientId" | "operation"> & { requestId?: RequestId | undefined }) =>
    isNamed(input) ||
    input.requestId === undefined ||
    anonymousAddressOf(input.clientId) !== undefined ||
    applications.isReadOnly(input.operation);
  logs.eraseRejected(isNamed);
  logs.inputs.erase(isExample);
  learning.sample.erase(isExample);
  for (const requestId of requestIds) {
    learning.reports.delete(requestId);
    logs.traces.forget(requestId);
  }
}
