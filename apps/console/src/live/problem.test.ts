import { TRPCClientError } from "@trpc/client";
import { expect, test } from "vitest";
import { problemOf } from "./problem.ts";

const answered = (code: string, message: string) =>
  TRPCClientError.from({ error: { code: -32603, message, data: { code, fields: [] } } });

test("a missing permission is not an outage, and only an outage is temporary", () => {
  const sentence = "Your role (viewer) may not do this.";
  expect(problemOf(answered("FORBIDDEN", sentence))).toMatchObject({ sentence, isForbidden: true, isTemporary: false });
  expect(problemOf(answered("UNAUTHORIZED", ""))).toMatchObject({ isForbidden: false, isTemporary: false });
  for (const outage of [answered("SERVICE_UNAVAILABLE", "No primary."), TRPCClientError.from(new Error("failed"))])
    expect(problemOf(outage)).toMatchObject({ isForbidden: false, isTemporary: true });
});
