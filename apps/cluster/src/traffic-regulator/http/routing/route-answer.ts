/**
 * Gives an answer of the core the form that the contract declares for its routes: the success status, refusal bodies and
 * `errors`. Everything it adds comes from the contract, never from an execution server. Pure.
 */
import { type ErrorsContract, errorShape } from "@redoubt/application/internal";
import { PROBLEM_TYPE_BASE, SHED_RESPONSE } from "@redoubt/protocol";
import type { Answer } from "../../../adapters/http/http-problems.ts";
import type { OwnRoute } from "../../../applications/routes/route-table.ts";
import { csvAnswer } from "./csv-answer.ts";

interface Problem {
  readonly type: string;
  readonly title: string;
  readonly detail?: string;
  readonly constraint?: string;
  readonly constraintKind?: string;
  readonly objectType?: string;
}

const PLACEHOLDER = /\{(title|detail|status|constraint|constraintKind|objectType)\}/g;

const shedAnswers = new WeakMap<OwnRoute, Answer>();

export function routeAnswer(route: OwnRoute, given: Answer): Answer {
  if (given !== SHED_RESPONSE) return formatted(route, given);
  const answer = shedAnswers.get(route) ?? formatted(route, given);
  shedAnswers.set(route, answer);
  return answer;
}

function formatted(route: OwnRoute, given: Answer): Answer {
  const answer = route.csv && given.status === 200 ? csvAnswer(route.csv, given) : given;
  if (answer.status === 200) return success(route.status, answer);
  const problem = problemOf(answer);
  if (!problem) return answer;
  const refusalBody = route.refusalBodies.get(problem.type);
  const shaped =
    refusalBody === undefined ? errorAnswer(route.errors, answer) : withJson(answer, answer.status, refusalBody);
  if (shaped.status !== 401) return shaped;
  // RFC 9110 §15.5.2 demands a challenge.
  const challenge = (shaped.headers["www-authenticate"] ?? "Bearer").replace(/^Bearer\b/, () => route.scheme);
  return { ...shaped, headers: { ...shaped.headers, "www-authenticate": challenge } };
}

function success(status: number, answer: Answer): Answer {
  if (status !== 204) return status === 200 ? answer : { ...answer, status };
  const { "content-type": _, ...headers } = answer.headers;
  return { status, headers, bodyText: "" };
}

/** Formats a regulator error as `errors` specifies. Other responses are unchanged. */
export function errorAnswer(errors: ErrorsContract | undefined, answer: Answer): Answer {
  const problem = errors && problemOf(answer);
  if (!problem?.type.startsWith(PROBLEM_TYPE_BASE)) return answer;
  const { status, body } = errorShape(errors, answer.status);
  if (body === undefined) return { ...answer, status, bodyText: JSON.stringify({ ...problem, status }) };
  const { title, detail = title, constraint = "", constraintKind = "", objectType = "" } = problem;
  const texts = { title, detail, status: String(status), constraint, constraintKind, objectType };
  const bodyText = JSON.stringify(body, (_key, value: unknown) => {
    if (typeof value !== "string") return value;
    if (value === "{status}") return status;
    return value.replace(PLACEHOLDER, (_match, name: keyof typeof texts) => texts[name]);
  });
  return withJson(answer, status, bodyText);
}

const withJson = ({ headers }: Answer, status: number, bodyText: string): Answer => ({
  status,
  headers: { ...headers, "content-type": "application/json" },
  bodyText,
});

function problemOf({ status, bodyText }: Answer): Problem | undefined {
  if (status < 400) return undefined;
  try {
    const problem = JSON.parse(bodyText) as Partial<Problem> | null;
    return typeof problem?.type === "string" && typeof problem.title === "string" ? (problem as Problem) : undefined;
  } catch {
    return undefined;
  }
}
