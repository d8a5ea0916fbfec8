/** Counters over objects in memory, with the application's code in its own process. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  compileContract,
  counts,
  planIndexChange,
  requiredEdits,
  storedTypes,
  withCounters,
} from "@redoubt/application/internal";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { Accounts } from "../data-export/accounts.test-support.ts";
import { Verification } from "../data-export/verification.ts";
import type { HistoryChange } from "../history/stream-types.ts";
import { CounterAudit, type StoredHistory } from "./counter-audit.ts";
import { CounterChecks } from "./counter-checks.ts";
import { Upgrader } from "./current-values.ts";

const CODE = `export default { $across: { total: { [Symbol.for("redoubt.check")]:
  { kind: "counts", types: ["vote", "poll"], inner: ["poll/{poll}", "votes", (vote) => vote.weight] } } } };`;

function contracts(genesis: { object: string; value: object }[] = []) {
  const objects = {
    poll: { key: "{id}", schema: z.object({ votes: z.int() }) },
    vote: { key: "{id}", schema: z.object({ poll: z.string(), weight: z.number() }) },
  };
  const operations = { ping: { title: "Ping", readOnly: true, input: z.object({}), output: z.null(), access: [] } };
  const compiled = compileContract({
    name: "polls",
    title: "Polls",
    version: 1,
    objects,
    operations,
    genesis,
  } as never);
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  const across = { total: counts("vote", { in: "poll/{poll}", field: "votes" }) };
  const counted = withCounters({ ...compiled.value, across: { total: ["vote", "poll"] } }, { across } as never);
  return { plain: compiled.value, counted };
}

function polls() {
  const accounts = new Accounts(testFolder());
  const bundle = join(accounts.bundles, "polls");
  mkdirSync(bundle);
  writeFileSync(join(bundle, "acceptance.mjs"), CODE);
  const changes: Pick<HistoryChange, "writes">[] = [];
  const write = (object: string, value: object | null): void => {
    const after = JSON.stringify(value);
    changes.push({ writes: [{ object, number: 1, before: accounts.stored.get(object) ?? null, after }] });
    accounts.stored.set(object, after);
  };
  for (let id = 0; id < 300; id++) {
    write(`poll/p${id}`, { votes: 2 });
    write(`vote/v${id}`, { poll: `p${id}`, weight: 2 });
  }
  write("vote/orphan", { poll: "gone", weight: 1 });
  const history: StoredHistory = {
    ...accounts.history,
    async *read() {
      yield { changes };
    },
  };
  const contract = contracts().counted;
  const checks = new CounterChecks({ history: () => history, bundle, contract, scanned: ["poll/", "vote/"] });
  onTestFinished(() => checks.close());
  const job = { report: () => undefined, signal: new AbortController().signal, stored: {} };
  const wrong = async () => {
    const end = await checks.obstacle(job as never);
    changes.length = 0;
    return end?.duplicates.map(({ objects }) => objects[0]);
  };
  return { accounts, bundle, contract, history, write, wrong };
}

async function resultOf<Result>(steps: AsyncGenerator<string, Result>): Promise<Result> {
  for (;;) {
    const step = await steps.next();
    if (step.done) return step.value;
  }
}

test("a new counter has both its types checked, and a wrong genesis needs an edit", () => {
  const { plain, counted } = contracts();
  expect(planIndexChange(storedTypes([plain]), counted, 1).checked).toEqual(["poll", "vote"]);
  expect(planIndexChange(storedTypes([counted]), counted, 1).checked).toEqual([]);
  const editsAt = (votes: number) =>
    requiredEdits(contracts([{ object: "poll/a", value: { votes } }]).counted).filter(
      ({ field }) => field === "genesis",
    );
  expect([editsAt(0).length, editsAt(1).length]).toEqual([0, 1]);
});

test("a deployment and a verification name the wrong counters", async () => {
  const { accounts, bundle, contract, history, write, wrong } = polls();
  write("poll/p7", { votes: 3 });
  write("vote/v99", null);
  expect(await wrong()).toEqual(["poll/p7", "poll/p99"]);
  const cursor = await accounts.history.end();
  const applications = { current: "polls", contracts: [], contractOf: () => contract };
  // It has no local index that replicas would audit.
  const parts = { ...accounts, applications } as unknown as ConstructorParameters<typeof Verification>[0];
  const verification = new Verification(parts, cursor, Object.values(contract.objects));
  const upgrader = new Upgrader(bundle);
  onTestFinished(verification.release);
  onTestFinished(() => upgrader.close());
  expect(await resultOf(verification.steps)).toMatchObject([
    { differences: ["counters"], objects: 300, examples: ["poll/p7", "poll/p99"] },
  ]);
  const [counter = expect.unreachable()] = await upgrader.counters(contract);
  const inPasses = new CounterAudit({ history, contract, upgrader }, counter, 100);
  expect([await resultOf(inPasses.compare(cursor)), inPasses.counted]).toEqual([["poll/p7", "poll/p99"], 300]);
});

test("what the active version writes meanwhile is checked before the switch", async () => {
  const { write, wrong } = polls();
  expect(await wrong()).toBeUndefined();
  write("vote/new", { poll: "p1", weight: 3 });
  write("poll/p1", { votes: 5 });
  write("poll/p2", null);
  expect(await wrong()).toBeUndefined();
  write("vote/v3", { poll: "p4", weight: 2 });
  write("vote/half", { poll: "p5", weight: 0.5 });
  expect(await wrong()).toEqual(["vote/half", "poll/p3", "poll/p4"]);
});
