/** Removes credential data from the core's responses, and builds the responses of account operations. */
import {
  ACCOUNT_PART,
  type AccountPart,
  type ContractJson,
  type OperationContract,
  refusalProblem,
  splitAccountPart,
  withToken,
} from "@redoubt/application/internal";
import { canonicalJson } from "@redoubt/shared";
import type { Answer } from "../http/index.ts";

export interface SplitAnswer {
  /** What a client may see. */
  readonly answer: Answer;
  readonly account: AccountPart | undefined;
}

const mayHavePart = ({ status, bodyText }: Answer): boolean => status === 200 && bodyText.includes(`"${ACCOUNT_PART}"`);

export function splitAnswer(answer: Answer): SplitAnswer {
  if (!mayHavePart(answer)) return { answer, account: undefined };
  const { body, account } = splitAccountPart(JSON.parse(answer.bodyText));
  return { answer: { ...answer, bodyText: JSON.stringify(body) }, account };
}

/** For `GET /v1/requests/{id}`, which has the reply in its member `body`. */
export function withoutPartInBody(answer: Answer): Answer {
  if (!mayHavePart(answer)) return answer;
  const described = JSON.parse(answer.bodyText) as { readonly body?: unknown };
  return { ...answer, bodyText: JSON.stringify({ ...described, body: splitAccountPart(described.body).body }) };
}

export function answerWithToken(answer: Answer, path: string | undefined, token: string): Answer {
  if (path === undefined) return answer;
  return { ...answer, bodyText: JSON.stringify(withToken(JSON.parse(answer.bodyText), path, token)) };
}

/** The answer that the core gives when the application refuses in this way. */
export function refusalAnswer(
  contract: ContractJson,
  operation: OperationContract,
  name: string,
  like?: Answer,
): Answer {
  const problem = refusalProblem(contract, operation, name);
  if (!problem) throw new Error(`operation ${operation.name} has no refusal ${name}`);
  const headers = { ...like?.headers, "content-type": "application/problem+json" };
  return { status: problem.status, headers, bodyText: canonicalJson(problem) };
}
