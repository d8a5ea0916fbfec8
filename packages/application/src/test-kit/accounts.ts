/**
 * The regulator's handling of secrets and accounts, for tests without a cluster. A plain hash replaces keys and scrypt.
 */
import type { AcceptanceRecord } from "../acceptance/record.ts";
import { type ContractJson, operationOf } from "../contract/contract-json.ts";
import { refusalProblem } from "../contract/refusal-problem.ts";
import { userOf } from "../data/names.ts";
import { splitAccountPart, withToken } from "../users/account-part.ts";
import { OMITTED_PASSWORD, passwordPathOf, readSentInput, replaceSecrets, valueAtPath } from "../users/sealing.ts";
import { sha256 } from "./stored-state.ts";

const verifierOf = (password: unknown): string => `test$${sha256(`password ${password}`)}`;

/** The input as handlers and acceptance tests get it. An invalid input is returned as it is. */
export function sealForTrial(contract: ContractJson, name: string, input: unknown): unknown {
  const operation = operationOf(contract, name);
  const sent = operation?.secrets && readSentInput(operation.secrets, input);
  if (!operation?.secrets || !sent?.ok) return input;
  return replaceSecrets(operation.secrets, sent.value, (text, field) => {
    if (field !== passwordPathOf(operation)) return sha256(text);
    return operation.account?.action === "login" ? OMITTED_PASSWORD : verifierOf(text);
  });
}

export interface ClientReply {
  readonly reply: AcceptanceRecord["reply"];
  /** The user that an account operation registered or logged in. Pass it to later calls as `{ user }`. */
  readonly user?: string;
}

/** What the client gets for a record. `input` is what it sent. */
export function clientReplyOf(contract: ContractJson, record: AcceptanceRecord, input: unknown): ClientReply {
  const operation = operationOf(contract, record.operation);
  const account = operation?.account;
  if (!operation || !account || record.reply.status !== 200) return { reply: record.reply };
  const { body, account: part } = splitAccountPart(record.reply.body);
  if (account.action === "login") {
    const sent = operation.secrets && readSentInput(operation.secrets, input);
    const isRight = sent?.ok && part?.verifier === verifierOf(valueAtPath(sent.value, account.password));
    const problem = refusalProblem(contract, operation, account.refusal);
    if (!isRight && problem) return { reply: { status: problem.status, body: problem } };
  }
  const user = part?.user ?? userOf(record.principal);
  const shown = account.token === undefined ? body : withToken(body, account.token, `test-token.${user}`);
  return { reply: { status: 200, body: shown }, user };
}
