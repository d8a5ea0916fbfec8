/** Answers the manager's questions and commands about signatures. */
import type {
  LearningReport,
  ServerName,
  SignatureAnswer,
  SignatureQuestion,
  SignatureQuestionMessage,
} from "@redoubt/shared";
import { append, isPrimary, sendTo } from "../context.ts";
import { reportEvent } from "../logs/index.ts";
import { putSignature, removeSignature } from "./changes.ts";
import type { LearningContext } from "./state.ts";

const PAGE_CHARACTERS_MAX = 1_000_000;
const REPORTS_LISTED_MAX = 50;

export function onSignatureQuestion(
  regulator: LearningContext,
  manager: ServerName,
  { query, question }: SignatureQuestionMessage,
): void {
  const switches = regulator.wanted?.switches;
  const answer = {
    ...answerTo(regulator, question),
    applicationVersion: regulator.application.version,
    ...(switches ? { switches } : {}),
  };
  sendTo(regulator, "configuration-manager", manager, { kind: "signatureAnswer", query, answer });
}

function answerTo(regulator: LearningContext, question: SignatureQuestion): SignatureAnswer {
  const { signatures, reports, screened } = regulator.learning;
  switch (question.kind) {
    case "list":
      return pageAfter(regulator, question.after);
    case "get": {
      const signature = signatures.get(question.id);
      return signature
        ? { signatures: [{ ...signature, ...signatures.hitsOf(signature.id) }] }
        : { refusal: "not-found" };
    }
    case "reports": {
      const { requestId } = question;
      const wanted = [...reports.values()].filter((report) => (requestId ?? report.requestId) === report.requestId);
      return {
        reports: wanted
          .slice(-REPORTS_LISTED_MAX)
          .reverse()
          .map((report) => withProgress(regulator, report)),
      };
    }
    case "screened":
      return { screened: question.requestIds.flatMap((requestId) => screened.get(requestId) ?? []) };
    default:
      return isPrimary(regulator) ? change(regulator, question) : { refusal: "not-primary" };
  }
}

function pageAfter({ learning: { signatures } }: LearningContext, after: string): SignatureAnswer {
  const rest = signatures
    .all()
    .filter(({ id }) => id > after)
    .sort((one, other) => (one.id < other.id ? -1 : 1));
  let characters = 0;
  const end = rest.findIndex((signature) => {
    characters += JSON.stringify(signature).length;
    return characters > PAGE_CHARACTERS_MAX;
  });
  const page = end < 0 ? rest : rest.slice(0, end);
  return { signatures: page.map((each) => ({ ...each, ...signatures.hitsOf(each.id) })), hasMore: end >= 0 };
}

function withProgress({ learning }: LearningContext, report: LearningReport): LearningReport {
  const job =
    report.state === "queued" ? learning.jobs.find(({ requestId }) => requestId === report.requestId) : undefined;
  return job?.steps ? { ...report, state: "running", runs: job.runs } : report;
}

function change(
  regulator: LearningContext,
  command: Extract<SignatureQuestion, { kind: "setMode" | "remove" }>,
): SignatureAnswer {
  const { id, by } = command;
  const signature = regulator.learning.signatures.get(id);
  if (!signature) return command.kind === "remove" ? removeExact(regulator, id, by) : { refusal: "not-found" };
  if (command.kind === "remove") removeSignature(regulator, signature, `removed by ${by}`);
  else if (command.mode === "enforce" && !signature.isConfirmed) return { refusal: "not-confirmed" };
  else putSignature(regulator, { ...signature, mode: command.mode, reason: `Set by ${by}.` });
  return {};
}

function removeExact(regulator: LearningContext, id: string, by: string): SignatureAnswer {
  const { quarantine } = regulator.attribution;
  const exact = quarantine.export().signatures.find(({ signature }) => signature === id);
  if (!exact) return { refusal: "not-found" };
  const { signature, operation, requestId } = exact;
  append(regulator, { kind: "signatureRevoked", signature });
  quarantine.revoke(signature);
  const text = `removed by ${by}`;
  reportEvent(regulator, { kind: "signatureChanged", signature, operation, requestId, change: "removed", text });
  return {};
}
