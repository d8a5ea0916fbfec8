import { expect, test } from "vitest";
import type { DrillResult } from "../configuration-manager/incidents/drill-control/types.ts";
import type { Stage } from "./stage.ts";
import { afterRestoring } from "./surroundings.ts";

const result = { drill: "F11", verdict: "survived", by: "its process ended", requests: 120 } as DrillResult;
const stageWith = (status: () => Promise<unknown>) => ({ channel: { status }, surrounded: new Map() }) as Stage;

test("a drill whose servers cannot be restored fails, and keeps what it measured", async () => {
  const silent = stageWith(() => Promise.reject(new Error("the manager does not answer")));
  expect(await afterRestoring(silent, result)).toEqual({
    drill: "F11",
    verdict: "failed",
    reason: "clean-up failed: the manager does not answer",
    by: "its process ended; clean-up failed: the manager does not answer",
    requests: 120,
  });
});

test("with nothing left to restore its result stands", async () => {
  const whole = stageWith(async () => ({ degrees: {} }));
  expect(await afterRestoring(whole, result)).toEqual(result);
});
