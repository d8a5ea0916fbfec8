/** Decides what happens to a request that has the payload of a known attack (docs/internals/protocol.md §6). */
import { isEndUser } from "@redoubt/shared";
import type { MalformedSignature } from "../attribution/index.ts";
import type { AdmittedRecord } from "../types.ts";
import type { AdmissionContext } from "./state.ts";

export interface ExactMatch {
  readonly signature: MalformedSignature;
  /** Both tests are a shadow run before the attempt. */
  readonly action: "reject" | "test-under-this-version" | "test-for-this-client";
}

/** Undefined if the request goes on like any other. */
export function screenExact(regulator: AdmissionContext, record: AdmittedRecord): ExactMatch | undefined {
  const { logs, application, attribution, admission } = regulator;
  const { clientId } = record;
  // The same input means something different for each end user, so one user must not get it refused for all.
  if (isEndUser(clientId)) return undefined;
  const signature = attribution.quarantine.match(record) ?? admission.spellings.match(regulator, record);
  if (!signature) return undefined;
  const attack = logs.malformed(signature.requestId);
  // Either the input or that version may have been at fault.
  if (attack && attack.applicationVersion !== application.version)
    return { signature, action: "test-under-this-version" };
  // A reviewer confirmed what a rule had stopped, which no acceptance test may be able to see.
  const isProved =
    attack?.reason === "rule" || attack?.clientId === clientId || !attribution.establishedClients.has(clientId);
  // Another spelling is tested, because the attack may have failed by what normalising drops, such as padding.
  if (isProved && signature.inputDigest === record.inputDigest) return { signature, action: "reject" };
  // Otherwise an attacker could get a client blocked, by sending a request that only that client may make.
  return attribution.harmlessCopies.has(record) ? undefined : { signature, action: "test-for-this-client" };
}
