import { join } from "node:path";
import { expect, test } from "vitest";
import { networkLinksText } from "./network-links.ts";

test("the chart's list of links matches the message table", async () => {
  await expect(networkLinksText()).toMatchFileSnapshot(
    join(import.meta.dirname, "../../../../../deploy/helm/links.yaml"),
  );
});

test("execution pods may connect to no master and to no other execution pod", () => {
  const targets = [...networkLinksText().matchAll(/"from":"execution","to":"(\w+)"/g)].map(([, to]) => to);
  expect(targets.sort()).toEqual(["acceptance", "manager", "regulator", "replica"]);
});
