/**
 * The regulator's handling of secrets and accounts, for tests without a cluster. A plain hash replaces keys and scrypt.
 */
import type { Effect } from "../../authoring/effect-types.ts";
import { splitAccountPart, withToken } from "../../engine/accounts/account-part.ts";
import {
  type CodeClaim,
  isCodeMail,
  purposeOf,
  readCode,
  sendsCode,
  takesCode,
  withCode,
  writeCode,
} from "../../engine/accounts/code-text.ts";
import {
  OMITTED_PASSWORD,
  passwordPathOf,
  readSentInput,
  replaceSecrets,
  valueAtPath,
} from "../../engine/accounts/sealing.ts";
import { refusalProblem } from "../../engine/constraints/refusal-problem.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import { effectsIn } from "../../engine/records/recorded-effects.ts";
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import { userOf } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { sha256 } from "./stored-state.ts";

const verifierOf = (password: unknown): string => `test$${sha256(`password ${password}`)}`;

const sign = (claim: string): string => sha256(`code ${claim}`).slice(0, 32);

/** The code in the input of an operation that takes one, if it is genuine and has not expired. */
export function claimOf(contract: ContractJson, name: string, input: unknown, now: number): CodeClaim | undefined {
  const account = operationOf(contract, name)?.account;
  const purpose = purposeOf(account);
  return purpose && takesCode(account) ? readCode(valueAtPath(input, account.code), purpose, now, sign) : undefined;
}

/** An effect as it is delivered. */
export function withTestCode({ effects }: ContractJson, effect: Effect): Effect {
  const { name, payload } = effect;
  return effects?.[name]?.kind === "mail" && isCodeMail(payload)
    ? { ...effect, payload: withCode(payload, writeCode(payload.code, sign)) }
    : effect;
}

/** The input as handlers and acceptance tests get it. An invalid input is returned as it is. */
export function sealForTrial(contract: ContractJson, name: string, input: unknown, now = 0): unknown {
  const operation = operationOf(contract, name);
  const sent = operation?.secrets && readSentInput(operation.secrets, input);
  if (!operation?.secrets || !sent?.ok) return input;
  return replaceSecrets(operation.secrets, sent.value, (text, field) => {
    if (takesCode(operation.account) && field === operation.account.code)
      return claimOf(contract, name, input, now)?.nonce ?? sha256(text);
    if (field !== passwordPathOf(operation)) return sha256(text);
    return operation.account?.action === "login" ? OMITTED_PASSWORD : verifierOf(text);
  });
}

export interface ClientReply {
  readonly reply: AcceptanceRecord["reply"];
  /** The user that an account operation registered or logged in. Pass it to later calls as `{ user }`. */
  readonly user?: string;
  /** The reset or verification code that the operation mailed. */
  readonly code?: string;
}

/** What the client gets for a record. `input` is what it sent. */
export function clientReplyOf(contract: ContractJson, record: AcceptanceRecord, input: unknown): ClientReply {
  const operation = operationOf(contract, record.operation);
  const account = operation?.account;
  if (!operation || !account || record.reply.status !== 200) return { reply: record.reply };
  const [mail] = sendsCode(account) ? effectsIn(record.writes, factsOfTicket(record).id) : [];
  if (isCodeMail(mail?.payload)) return { reply: record.reply, code: writeCode(mail.payload.code, sign) };
  const { body, account: part } = splitAccountPart(record.reply.body);
  if (account.action === "login") {
    const sent = operation.secrets && readSentInput(operation.secrets, input);
    const isRight = sent?.ok && part?.verifier?.startsWith(verifierOf(valueAtPath(sent.value, account.password)));
    const problem = refusalProblem(contract, operation, account.refusal);
    if (!isRight && problem) return { reply: { status: problem.status, body: problem } };
  }
  const user = part?.user ?? userOf(record.principal);
  const shown = account.token === undefined ? body : withToken(body, account.token, `test-token.${user}`);
  return { reply: { status: 200, body: shown }, user };
}
