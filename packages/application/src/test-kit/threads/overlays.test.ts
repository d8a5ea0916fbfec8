import { expect, test } from "vitest";
import type { ExecutionJob, World } from "../cases/jobs.ts";
import { OverlayReceiver, OverlaySender } from "./overlays.ts";

test("a thread gets every overlay as it was sent, and each value only when it changes", () => {
  const [sender, receiver] = [new OverlaySender(), new OverlayReceiver()];
  const first: World = new Map(Object.entries({ a: 1, b: 2, c: 3 }));
  const second: World = new Map(Object.entries({ a: 1, b: null }));
  const sent = [first, second, first, new Map([...second, ["d", 4]])].map((overlay) => {
    const posted = structuredClone(sender.post({ overlay } as ExecutionJob));
    expect(receiver.receive(posted).overlay).toEqual(overlay);
    return posted.changes?.size;
  });
  expect(sent).toEqual([3, 2, undefined, 1]);
});
