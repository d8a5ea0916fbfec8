/** What an attack leads to, whether the regulator found it or an administrator confirmed it: a block and a signature. */
import { isEndUser, isOutboxOperation } from "@redoubt/shared";
import { digestText } from "../../../digests.ts";
import { isExempt } from "../../addresses.ts";
import { append } from "../../context.ts";
import { addFact } from "../../logs/index.ts";
import type { QuarantinedRecord } from "../../types.ts";
import { endUserBlock } from "./end-user-blocks.ts";
import type { Block, MalformedSignature } from "./quarantine.ts";
import type { Regulator } from "../state.ts";

/** How long a sender is blocked unless the configuration specifies it. The signature never expires. */
const BLOCK_MS = 7 * 24 * 60 * 60 * 1000;

export const isClientExempt = ({ wanted }: Regulator, principal: string): boolean =>
  wanted?.allowed?.principals.includes(principal) === true;

export const isAddressExempt = ({ wanted }: Regulator, address: string): boolean =>
  isExempt(address, [...(wanted?.exemptAddresses ?? []), ...(wanted?.allowed?.addresses ?? [])]);

/** The block for this request. It leaves out a client or an address that is exempt. */
export function blockFor(regulator: Regulator, entry: QuarantinedRecord): Block {
  const { clientId: principal, address, requestId, reason } = entry;
  const blockMs = regulator.wanted?.blockMs ?? BLOCK_MS;
  if (isEndUser(principal)) return endUserBlock(regulator, entry, blockMs);
  return {
    ...(isClientExempt(regulator, principal) ? {} : { principal }),
    ...(isAddressExempt(regulator, address) ? {} : { address }),
    requestId,
    reason,
    ...(blockMs === 0 ? {} : { until: Math.trunc(regulator.turn.wall) + blockMs }),
  };
}

/** What an end user or the outbox sent is not refused from everybody else. */
export const earnsSignature = ({ clientId, operation }: QuarantinedRecord): boolean =>
  !isEndUser(clientId) && !isOutboxOperation(operation);

export function signatureFor(regulator: Regulator, entry: QuarantinedRecord): MalformedSignature {
  const { operation, inputDigest, requestId } = entry;
  const name = digestText(regulator.dependencies.hasher, "signature", `${operation} ${inputDigest}`);
  return { kind: "exact-digest", signature: `exact-${name.slice(0, 16)}`, operation, inputDigest, requestId };
}

export function learn(regulator: Regulator, learned: MalformedSignature): void {
  const { signature, operation, inputDigest, requestId } = learned;
  append(regulator, { kind: "signature", signature, operation, inputDigest, requestId });
  regulator.blame.quarantine.learn(learned);
  addFact(regulator, { kind: "signatureLearned", signature, requestId, operation });
}
