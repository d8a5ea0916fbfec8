/** Reads from the primary regulator: its logs, and the answers to questions. */
import type {
  ReadLogMessage,
  RegulatorAnswer,
  RegulatorQuestion,
  RegulatorQuestionMessage,
  ToConfigurationManager,
} from "@redoubt/shared";
import { AdministrationError } from "../api/actor.ts";
import { Questions } from "./questions.ts";

const TIMEOUT_MS = 3_000;

export type LogPage = Extract<ToConfigurationManager, { kind: "logPage" }>;

type Send = (message: ReadLogMessage | RegulatorQuestionMessage) => void;

export function answered<Answer>(answer: Answer | undefined): Answer {
  if (answer !== undefined) return answer;
  throw new AdministrationError("unavailable", "The traffic regulator does not answer; try again in a moment.");
}

export class RegulatorQueries {
  readonly pages = new Questions<LogPage>();
  readonly answers = new Questions<RegulatorAnswer>();
  readonly #send: Send;

  constructor(send: Send) {
    this.#send = send;
  }

  async readLog(read: Omit<ReadLogMessage, "kind" | "query">): Promise<LogPage> {
    const { query, answer } = this.pages.ask(TIMEOUT_MS);
    this.#send({ kind: "readLog", query, ...read });
    return answered(await answer);
  }

  async ask(question: RegulatorQuestion): Promise<RegulatorAnswer> {
    const { query, answer } = this.answers.ask(TIMEOUT_MS);
    this.#send({ kind: "regulatorQuestion", query, question });
    return answered(await answer);
  }
}
