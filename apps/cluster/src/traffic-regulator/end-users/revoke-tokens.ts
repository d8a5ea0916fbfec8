/** Logs a user out everywhere by giving the credential a new fingerprint. The password stays. */
import { randomBytes } from "node:crypto";
import { type ContractJson, operationOf, withoutFingerprint } from "@redoubt/application/internal";
import { problemResponse } from "@redoubt/protocol";
import { canonicalJson, LOGOUT_OPERATION, REHASH_OPERATION, SESSION_OPERATION } from "@redoubt/shared";
import type { Answer } from "../http/index.ts";
import type { SplitAnswer } from "./answers.ts";

/** Answers 200 only after it has read the new fingerprint back. `submit` runs a built-in operation as the user. */
export async function revokeTokens(
  contract: ContractJson,
  submit: (operation: string, inputText: string) => Promise<SplitAnswer>,
): Promise<Answer> {
  const before = await submit(SESSION_OPERATION, "{}");
  if (before.answer.status !== 200) return before.answer;
  const previous = before.account?.verifier;
  if (!previous) return problemResponse("forbidden", { detail: "This user has no password." });
  const fingerprint = randomBytes(12).toString("base64url");
  const verifier = `${withoutFingerprint(previous)}$${fingerprint}`;
  // Only a contract with a logout of its own has the operation for it.
  const written = operationOf(contract, LOGOUT_OPERATION)
    ? await submit(LOGOUT_OPERATION, canonicalJson({ fingerprint }))
    : await submit(REHASH_OPERATION, canonicalJson({ previous, verifier }));
  if (written.answer.status !== 200) return written.answer;
  const after = await submit(SESSION_OPERATION, "{}");
  return after.account?.verifier?.endsWith(`$${fingerprint}`)
    ? after.answer
    : problemResponse("outcome-unknown", { detail: "The logout could not be confirmed. Try again." });
}
