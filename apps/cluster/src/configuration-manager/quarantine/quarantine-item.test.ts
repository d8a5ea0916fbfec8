import type { ContractJson } from "@redoubt/application";
import type { RequestHop, RequestId } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { coincidence } from "./quarantine-item.ts";
import { maskPayload } from "./quarantine-payload.ts";

const requestId = "1".repeat(64) as RequestId;

describe("a quarantined payload", () => {
  const contract = {
    objects: { account: { confidential: [{ field: "holder", visibleTo: "naming-operations" }] } },
  } as unknown as ContractJson;
  const shown = (payload: { bytesBase64: string }): string =>
    Buffer.from(payload.bytesBase64, "base64").toString("utf8");

  test("masks confidential fields unless a reason is given", () => {
    const text = JSON.stringify({ from: 1, lines: [{ holder: "Ada", amount: 2 }] });
    const masked = maskPayload([contract], requestId, text, false);
    expect(shown(masked)).not.toContain("Ada");
    expect(masked.maskedFields).toEqual(["/lines/0/holder"]);
    expect(shown(maskPayload([contract], requestId, text, true))).toBe(text);
  });

  test("that is not JSON is hidden entirely unless a reason is given", () => {
    const masked = maskPayload([contract], requestId, "holder=Ada", false);
    expect(shown(masked)).not.toContain("Ada");
    expect(masked.maskedFields).toEqual(["whole payload"]);
  });

  test("is truncated at a limit and marked as truncated", () => {
    const payload = maskPayload([contract], requestId, JSON.stringify("x".repeat(300_000)), true);
    expect(payload.truncated).toBe(true);
    expect(shown(payload)).toHaveLength(256 * 1024);
  });
});

describe("coincidence", () => {
  const failed = (server: string): RequestHop => ({
    kind: "failed",
    ms: 1,
    attempt: 1,
    server,
    detector: "acceptance-test",
    check: "conserves",
    detail: "",
  });
  const run = (server: string, judgement: "innocent" | "malformed"): RequestHop => ({
    kind: "shadowEnded",
    ms: 2,
    attempt: 2,
    server,
    judgement,
    detail: "",
  });

  test("a request that failed on several servers and passed on none is at fault", () => {
    expect(coincidence([failed("s1"), run("s2", "malformed"), run("s3", "malformed")], "s1", 1)).toEqual({
      acceptedElsewhere: false,
      sentence: "It failed on 3 different servers (s1, s2, s3): the request is at fault.",
    });
  });

  test("a pass elsewhere, or other failures on the server, point to the server", () => {
    expect(coincidence([failed("s1"), run("s2", "innocent")], "s1", 1).acceptedElsewhere).toBe(true);
    expect(coincidence([failed("s1")], "s1", 4)).toMatchObject({
      acceptedElsewhere: null,
      sentence: expect.stringContaining("discarded 4 times"),
    });
  });

  test("a request that never ran or has no records gets no explanation", () => {
    expect(coincidence([], "", 0).sentence).toContain("never executed");
    expect(coincidence([], "s1", 1)).toMatchObject({
      acceptedElsewhere: null,
      sentence: expect.stringContaining("no result from another server"),
    });
  });
});
