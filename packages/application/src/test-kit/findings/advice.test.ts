import { expect, test } from "vitest";
import { z } from "zod";
import type { AcceptanceView } from "../../authoring/views.ts";
import { all, defineContract, emits, resultsIn } from "../../authoring/index.ts";
import { attack } from "../attack/attack.ts";
import { type ApplicationFiles, TestKit } from "../cluster/test-kit.ts";

const hour = z.int().min(0).max(23);
const visits = defineContract({
  name: "visits",
  title: "Visits",
  version: 1,
  derived: true,
  effects: { booked: { kind: "webhook", payload: z.strictObject({ hour }) } },
  objects: { visit: { key: "{id}", schema: z.strictObject({ hour }), linked: true } },
  operations: {
    book: {
      title: "Book",
      input: z.strictObject({ hour }),
      output: z.null(),
      access: [{ object: "visit/{$new}", mode: "create" }],
      effects: { booked: { max: 1 } },
    },
  },
});

type Expected = (view: AcceptanceView) => unknown;
type Writer = { create(object: string, value: unknown): Promise<void>; emit(name: string, payload: unknown): void };

const asked: Expected = ({ input }) => input;

const expecting = (visit: Expected, payload = asked): ApplicationFiles => ({
  contract: visits,
  execution: {
    async book(transaction: Writer, input: unknown, { newId }: AcceptanceView) {
      await transaction.create(`visit/${newId()}`, input);
      transaction.emit("booked", input);
    },
  },
  acceptance: {
    book: {
      reply: () => null,
      accept: all<AcceptanceView>(
        resultsIn((view) => ({ [`visit/${view.newId()}`]: visit(view) })),
        emits((view) => [{ name: "booked", payload: payload(view) }]),
      ),
    },
  },
});

test("a resultsIn that copies from after for one input is attacked there, and reported before the end", async () => {
  const files = expecting(({ input, after, newId, now }) => (now === 5 ? after.get(`visit/${newId()}`) : input));
  const once = (run: (...all: unknown[]) => Promise<unknown>) => run("book", { hour: 7 }, { now: 5 });
  const events: string[] = [];
  const { survivors } = await attack(files, {
    cases: 4,
    scenarios: { once },
    onProgress: () => events.push("progress"),
    onSurvivors: (found) => events.push(`${found.length} found`),
  });
  expect(survivors.find(({ what }) => what === "visit.hour + 1")?.advice).toEqual([
    expect.stringMatching(/^compute what resultsIn\(\) expects from input/),
  ]);
  expect(events.slice(-2)).toEqual([`${survivors.length} found`, "progress"]);
});

test("a change lets nothing through, and more cases of it need no more forgeries", async () => {
  const change = ({ input, newId }: AcceptanceView) => ({ [`visit/${newId()}`]: input });
  const { survivors, stateChanging } = await attack(
    { contract: visits, acceptance: { book: { change } } },
    { cases: 40 },
  );
  expect(survivors).toEqual([]);
  expect(stateChanging.tried).toBeGreaterThan(5);
  expect(stateChanging.tried).toBeLessThan(40);
});

test("a failed comparison has its expected and its actual value", async () => {
  const mismatch = { path: ["hour"], expected: "24", actual: "9" };
  const wrong = () => ({ hour: 24 });
  const outcomeOf = async (files: ApplicationFiles) => (await new TestKit(files).run("book", { hour: 9 })).outcome;
  expect(await outcomeOf(expecting(wrong))).toMatchObject({ check: "results-in", mismatch });
  expect(await outcomeOf(expecting(asked, wrong))).toMatchObject({ check: "emits", mismatch });
  const { operations } = await attack(expecting(wrong), { cases: 4 });
  expect(operations[0]?.rejection?.detail).toMatch(/; hour: expected 24, actual \d+$/);
});

test("an enum is suggested for keywords, but not for dates or stored text that happened to repeat", async () => {
  const contract = defineContract({
    name: "desk",
    title: "Desk",
    version: 1,
    objects: { desk: { key: "{id}", schema: z.array(z.string()), linked: true } },
    operations: {
      ask: {
        title: "Ask",
        readOnly: true,
        input: z.strictObject({ hour }),
        output: z.strictObject({ today: z.string(), day: z.string(), clerk: z.string(), parity: z.string() }),
        access: [{ object: "desk/1", mode: "read" }],
      },
    },
    genesis: [{ object: "desk/1", value: ["ada", "bob"] }],
  });
  const ask = async (transaction: { get(object: string): Promise<string[]> }, input: { hour: number }) => ({
    today: "2026-03-01",
    day: `2026-03-0${1 + (input.hour % 2)}`,
    clerk: (await transaction.get("desk/1"))[input.hour % 2],
    parity: input.hour % 2 === 0 ? "even" : "odd",
  });
  const { survivors } = await attack(
    { contract, execution: { ask }, acceptance: { ask: { accept: () => undefined } } },
    { cases: 16 },
  );
  const enums = survivors.flatMap(({ caughtBy }) =>
    caughtBy.flatMap(({ text }) => /^(.*): z\.enum/.exec(text)?.[1] ?? []),
  );
  expect(new Set(enums)).toEqual(new Set(["output.parity"]));
});
