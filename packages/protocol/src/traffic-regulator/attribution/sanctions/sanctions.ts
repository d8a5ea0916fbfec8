/**
 * Creates the block and the signature that follow an attack, whether the regulator detected it or an administrator
 * confirmed it.
 */
import { isEndUser, isOutboxOperation } from "@redoubt/shared";
import { digestText } from "../../../digests.ts";
import { isExempt } from "../../addresses.ts";
import { append } from "../../context.ts";
import { reportEvent } from "../../logs/index.ts";
import type { QuarantinedRecord } from "../../types.ts";
import type { AttributionContext } from "../state.ts";
import { endUserBlock } from "./end-user-blocks.ts";
import type { Block, MalformedSignature } from "./quarantine.ts";

/** How long a sender is blocked unless the configuration specifies it. The signature never expires. */
const BLOCK_MS = 7 * 24 * 60 * 60 * 1000;

export const isClientExempt = ({ wanted }: AttributionContext, principal: string): boolean =>
  wanted?.allowed?.principals.includes(principal) === true;

export const isAddressExempt = ({ wanted }: AttributionContext, address: string): boolean =>
  isExempt(address, [...(wanted?.exemptAddresses ?? []), ...(wanted?.allowed?.addresses ?? [])]);

/** The block for this request. It leaves out a client or an address that is exempt. */
export function blockFor(regulator: AttributionContext, entry: QuarantinedRecord): Block {
  const { clientId: principal, address, requestId, reason } = entry;
  const blockMs = regulator.wanted?.blockMs ?? BLOCK_MS;
  if (isEndUser(principal)) return endUserBlock(regulator, entry, blockMs);
  return {
    ...(isClientExempt(regulator, principal) ? {} : { principal }),
    ...(isAddressExempt(regulator, address) ? {} : { address }),
    requestId,
    reason,
    ...(blockMs === 0 ? {} : { until: Math.trunc(regulator.step.wall) + blockMs }),
  };
}

/** Requests from end users or the outbox yield no signature, which would refuse the input for everyone. */
export const earnsSignature = ({ clientId, operation }: QuarantinedRecord): boolean =>
  !isEndUser(clientId) && !isOutboxOperation(operation);

export function signatureFor(regulator: AttributionContext, entry: QuarantinedRecord): MalformedSignature {
  const { operation, inputDigest, requestId } = entry;
  const name = digestText(regulator.dependencies.hasher, "signature", `${operation} ${inputDigest}`);
  return { kind: "exact-digest", signature: `exact-${name.slice(0, 16)}`, operation, inputDigest, requestId };
}

export function learn(regulator: AttributionContext, learned: MalformedSignature): void {
  const { signature, operation, inputDigest, requestId } = learned;
  append(regulator, { kind: "signature", signature, operation, inputDigest, requestId });
  regulator.attribution.quarantine.learn(learned);
  reportEvent(regulator, { kind: "signatureLearned", signature, requestId, operation });
}
