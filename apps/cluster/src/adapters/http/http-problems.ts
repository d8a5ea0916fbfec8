/**
 * HTTP-level errors, found before a request is interpreted. They are ordinary problem documents that name the field and
 * the cause. Pure.
 */
import { type FieldProblem, PROBLEM_TYPE_BASE, type RespondEffect } from "@redoubt/protocol";

const PROBLEMS = {
  "malformed-request": { status: 400, title: "The request is malformed" },
  "encryption-required": { status: 400, title: "HTTPS is required" },
  "origin-not-allowed": { status: 403, title: "Requests from this origin are not allowed" },
  "request-timeout": { status: 408, title: "The request timed out" },
  "precondition-failed": { status: 412, title: "Conditional requests are not supported" },
  "too-large": { status: 413, title: "The request is too large" },
  "target-too-long": { status: 414, title: "The request target is too long" },
  "expectation-failed": { status: 417, title: "The Expect header is not supported" },
  "header-too-large": { status: 431, title: "The request headers are too large" },
  "not-implemented": { status: 501, title: "The method or transfer coding is not implemented" },
  "version-not-supported": { status: 505, title: "This HTTP version is not supported" },
} as const;

export interface HttpProblem {
  readonly name: keyof typeof PROBLEMS;
  /** What is wrong: a header field by its name, or a part of the message. */
  readonly field: string;
  readonly expected: string;
  readonly got?: string;
}

export const malformed = (field: string, expected: string, got: string): HttpProblem => ({
  name: "malformed-request",
  field,
  expected,
  got,
});

/** Quotes the beginning of what a client sent. */
export const shown = (text: string): string => JSON.stringify(text.slice(0, 60));

export type Answer = Pick<RespondEffect, "status" | "headers" | "bodyText">;

/** The problem document states that the request was not admitted. */
export function httpProblemResponse({ name, ...error }: HttpProblem): Answer {
  const { status, title } = PROBLEMS[name];
  const { field, expected, got } = error;
  const errors: readonly FieldProblem[] = [error];
  const detail = `${field}: expected ${expected}${got === undefined ? "" : `, got ${got}`}. This request was not executed.`;
  return {
    status,
    headers: { "content-type": "application/problem+json" },
    bodyText: JSON.stringify({ type: PROBLEM_TYPE_BASE + name, title, status, detail, errors }),
  };
}
