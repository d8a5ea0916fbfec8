import { expect, onTestFinished, test, vi } from "vitest";
import { Stage } from "../../stage.test-support.ts";
import { Deadlines } from "./deadlines.ts";

test("the timer queue does not keep an answered request in memory", () => {
  const add = vi.spyOn(Deadlines.prototype, "add");
  onTestFinished(() => add.mockRestore());
  const queued = () => add.mock.calls.map(([, timer]) => timer);
  const stage = new Stage();
  const request = stage.dispatch("alice", { object: "a" });
  expect(queued()).toContainEqual({ request: expect.objectContaining({ state: "running" }) });
  stage.answerAll(request);
  expect(queued()).toEqual(queued().map(() => ({ request: undefined })));
});
