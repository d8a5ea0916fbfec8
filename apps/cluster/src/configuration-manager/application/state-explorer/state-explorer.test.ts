import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { StateLink } from "../../links/state-link.ts";
import { StateExplorer } from "./state-explorer.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const version = { number: 1, epoch: 1, c1: "a", status: "verified" };

interface Replica {
  state?: string;
  answersAfterMs?: number;
  versions?: object[];
  health?: object;
}

/** Shows a page of an object with one version, and reports how long that took. */
async function show(replicas: Record<string, Replica>, limit: number) {
  const send = (to: string, { kind, query }: { kind: string; query: string }) => {
    const stored = [{ ...version, parent: { number: 0 }, testers: [], at: 0, slot: 1 }];
    if (kind === "metadataQuery")
      return state.takeMetadata({ query, answer: { versions: stored, kept: { at: null } } } as never);
    const { answersAfterMs, versions = [version] } = replicas[to] ?? {};
    if (answersAfterMs !== undefined)
      setTimeout(() => state.takeDescription({ query, versions } as never), answersAfterMs);
  };
  const namesOf = (component: string) => (component === "state-replica" ? Object.keys(replicas) : ["master"]);
  const membership = { of: (component: string) => namesOf(component).map((server) => ({ server })) };
  const registry = { server: (name: string) => ({ state: "up", ...replicas[name] }) };
  const state = new StateLink({ send } as never, membership as never, registry as never);
  const marks = { of: () => undefined, corruptVersions: () => [] };
  const parts = { state, registry, marks, contract: { objects: {} } };
  const explorer = new StateExplorer(parts as never, { horizon: undefined });
  const startedAt = Date.now();
  const shown = explorer.show({ object: "account/1", limit }).then(({ versions, unchecked }) => ({
    holders: versions[0]?.replicas.map(({ server }) => server),
    unchecked,
    ms: Date.now() - startedAt,
  }));
  await vi.runAllTimersAsync();
  return shown;
}

test("a busy replica gets time to read a long page", async () => {
  const shown = await show({ quick: { answersAfterMs: 10 }, busy: { answersAfterMs: 4_000 } }, 200);
  expect(shown).toEqual({ holders: ["quick", "busy"], unchecked: [], ms: 4_000 });
});

test.each([
  ["that is down does not prolong a long page", { state: "down" }, 200],
  ["that hangs does not make the console's page time out", {}, 50],
])("a replica %s", async (_case, other, limit) => {
  const shown = await show({ quick: { answersAfterMs: 10 }, other }, limit);
  expect(shown).toEqual({ holders: ["quick"], unchecked: [{ server: "other", cause: "silent" }], ms: 1_500 });
});

test("a replica that lacks the version differs from those that could not be checked", async () => {
  const health = { counters: { lacksHistoryThrough: 7 } };
  const replicas = {
    empty: { answersAfterMs: 10, versions: [] },
    joining: { health },
    crashedWhileJoining: { state: "down", health },
  };
  expect((await show(replicas, 50)).unchecked).toEqual([
    { server: "joining", cause: "joining" },
    { server: "crashedWhileJoining", cause: "silent" },
  ]);
});
