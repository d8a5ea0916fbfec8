import { expect, test } from "vitest";
import type { ManagerChannel } from "./channel.ts";
import type { SeenRequest } from "./load/lanes.ts";
import type { DrillTraffic } from "./load/traffic.ts";
import { Stage } from "./stage.ts";

const request = (requestId: string, startedAt: number, answeredAt: number): SeenRequest => ({
  requestId,
  startedAt,
  answeredAt,
  judgement: "wrong",
});

test("a bystander's request counts for the drill during which it was sent, however late its reply is", async () => {
  const seen = [request("sent in the drill before", 90, 110), request("answered", 120, 130)];
  let isResting = false;
  const bystanders = {
    seen,
    async rest() {
      isResting = true;
      seen.push(request("in flight", 140, 9_000));
    },
    resume() {
      isResting = false;
    },
  } as unknown as DrillTraffic;
  const stage = new Stage({
    channel: { assignment: { data: "" } } as ManagerChannel,
    data: "",
    clientUrl: "",
    bystanders,
  });
  const counted = await stage.seenSince([request("own", 105, 106)], 100);
  expect(counted.map(({ requestId }) => requestId)).toEqual(["own", "answered", "in flight"]);
  expect(isResting).toBe(false);
});
