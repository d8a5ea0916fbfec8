/** Who a request claims to be from. The core decides whether that is true. */
import { createHash } from "node:crypto";

export interface Sender {
  readonly address: string;
  readonly credentialDigest?: string;
  readonly authorization?: string;
  /** The span of a traced request. A standby relays it to the primary. */
  readonly traceparent?: string | undefined;
}

const BEARER = /^Bearer +([\x21-\x7e]{1,512})$/i;

export function senderOf(address: string, authorization: string | undefined): Sender {
  if (authorization === undefined) return { address };
  const key = BEARER.exec(authorization)?.[1];
  return key === undefined
    ? { address, authorization }
    : { address, authorization, credentialDigest: createHash("sha256").update(key).digest("hex") };
}
