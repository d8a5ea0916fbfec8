/** Exceptions that abort a request and carry the response for its client. */
import { problemResponse } from "@redoubt/protocol";
import type { Answer } from "../http/index.ts";

export class Rejection extends Error {
  readonly answer: Answer;

  constructor(answer: Answer) {
    super(`rejected with status ${answer.status}`);
    this.answer = answer;
  }
}

export const invalidToken = (detail: string): Rejection =>
  new Rejection(problemResponse("unauthenticated", { detail }));

export const unavailable = (detail: string): Rejection =>
  new Rejection(problemResponse("not-ready", { detail, retryAfterSeconds: 1 }));

export const rateLimited = (detail: string, waitMs: number): Rejection =>
  new Rejection(problemResponse("rate-limited", { detail, retryAfterSeconds: Math.max(1, Math.ceil(waitMs / 1000)) }));
