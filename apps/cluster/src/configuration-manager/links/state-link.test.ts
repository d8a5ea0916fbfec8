import { expect, test } from "vitest";
import { StateLink } from "./state-link.ts";

/** Returns the numbers of the versions that the replica is asked for. */
async function recentNumbers(masterAnswer: unknown) {
  let asked: unknown;
  const send = (_to: string, { kind, query, numbers }: { kind: string; query: number; numbers?: unknown }) => {
    if (kind === "metadataQuery") return link.takeMetadata({ query, answer: masterAnswer } as never);
    asked = numbers;
    link.takeDescription({ query, versions: [] } as never);
  };
  const membership = { of: (component: string) => [{ server: `${component}-1` }] };
  const link = new StateLink({ send } as never, membership as never, { server: () => undefined } as never);
  expect(await link.describeRecent("account/1")).toEqual([{ server: "state-replica-1", versions: [] }]);
  return asked;
}

test.each([
  ["a long history", { versions: [{ number: 5_000 }] }, 4_900],
  ["a short history", { versions: [{ number: 3 }] }, 1],
  ["an object that the masters lack", { versions: [] }, 1],
  ["a master without its database", { error: "down" }, 1],
])("the recent versions for %s", async (_case, answer, from) => {
  expect(await recentNumbers(answer)).toEqual({ from, to: Number.MAX_SAFE_INTEGER });
});
