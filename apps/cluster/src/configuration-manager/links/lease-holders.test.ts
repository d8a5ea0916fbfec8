import { expect, test, vi } from "vitest";
import { LeaseHolders } from "./lease-holders.ts";
import type { StateLink } from "./state-link.ts";

test("an epoch that opens during a query to the masters triggers another query", async () => {
  const placement = vi
    .fn()
    .mockResolvedValueOnce([{ holder: "before" }])
    .mockResolvedValue([{ holder: "after" }]);
  const holders = new LeaseHolders({ placement } as unknown as StateLink);
  await Promise.all([holders.refresh(), holders.refresh(), holders.refresh()]);
  holders.close();
  expect([holders.has("before"), holders.has("after"), placement.mock.calls.length]).toEqual([false, true, 2]);
});
