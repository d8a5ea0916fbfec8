/** Who is blocked for an end user's attack: never the address, which other users may share. */
import { anonymousAddressOf } from "@redoubt/shared";
import { isExempt } from "../../addresses.ts";
import type { QuarantinedRecord } from "../../types.ts";
import type { AttributionContext } from "../state.ts";
import type { Block } from "./quarantine.ts";

/**
 * Longest block of an anonymous caller. It is short because it affects everyone at that address who is not logged in.
 * @limit Quarantine
 */
const ANONYMOUS_BLOCK_MS_MAX = 60 * 60 * 1000;

/**
 * The block names no principal when that is exempt.
 * @param blockMs 0: until it is lifted
 */
export function endUserBlock({ wanted, step }: AttributionContext, entry: QuarantinedRecord, blockMs: number): Block {
  const { clientId: principal, requestId, reason } = entry;
  const address = anonymousAddressOf(principal);
  const exemptAddresses = [...(wanted?.exemptAddresses ?? []), ...(wanted?.allowed?.addresses ?? [])];
  const isAllowed =
    wanted?.allowed?.principals.includes(principal) || (address !== undefined && isExempt(address, exemptAddresses));
  const lengthMs = address === undefined ? blockMs : Math.min(blockMs || Infinity, ANONYMOUS_BLOCK_MS_MAX);
  return {
    ...(isAllowed ? {} : { principal }),
    requestId,
    reason,
    ...(lengthMs === 0 ? {} : { until: Math.trunc(step.wall) + lengthMs }),
  };
}
