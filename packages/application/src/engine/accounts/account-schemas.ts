/** The stored state of codes and of revoked tokens, and the operation that revokes one. */
import { z } from "zod";
import type { ObjectDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import { CREDENTIAL, REVOKED, REVOKED_MAX } from "./account-state.ts";

/** `series` stays until a code is used or revoked, so that asking again does not revoke the code that the user has. */
const sent = z.strictObject({ series: z.string(), fullAt: z.int() });
const codes = z.strictObject({ reset: sent.optional(), verification: sent.optional() });

export const CODES_OBJECT: ObjectDefinition = { title: "State of codes", key: "{user}", schema: codes };

export type Codes = z.output<typeof codes>;

const token = z.strictObject({ id: z.string().max(64), expiresAt: z.int() });
const revoked = z.strictObject({ tokens: z.array(token).max(REVOKED_MAX) });
/** Without `token`, all are revoked. */
const input = z.strictObject({ token: token.optional(), fingerprint: z.string().regex(/^[\w-]{16}$/) });

export type Revoked = z.output<typeof revoked>;
export type LogoutInput = z.output<typeof input>;

export const REVOKED_OBJECT: ObjectDefinition = { title: "Revoked tokens", key: "{user}", schema: revoked };

export const LOGOUT: OperationDefinition = {
  title: "Revoke tokens",
  input,
  output: z.strictObject({}),
  access: [
    { object: `${CREDENTIAL}/{$user}`, mode: "write" },
    { object: `${REVOKED}/{$user}`, mode: "upsert" },
    { object: `${REVOKED}/{$user}`, mode: "delete" },
  ],
  allow: ["user"],
};
