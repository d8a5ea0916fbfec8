import { expect, test } from "vitest";
import { overloadFiguresOf } from "./overload.mjs";
import { figuresOf, heavyFiguresOf, reportOf } from "./report.mjs";

const answers = (count: number, status: number, ms = 10, isWrong = false) =>
  Array.from({ length: count }, () => ({ status, ms, isWrong, json: null, headers: {} }));
const good = {
  capacity: 90,
  quiet: answers(100, 200),
  attacked: [...answers(995, 200, 30), ...answers(5, 503)],
  failing: answers(5, 403),
  sanctioned: 0,
  discarded: 10,
};

test.each<[Partial<typeof good>, RegExp]>([
  [{}, /^$/],
  [{ sanctioned: 1 }, /^no honest user/],
  [{ attacked: [...answers(994, 200), ...answers(6, 0)] }, /^99.5 %/],
  [{ attacked: [...answers(94, 200), ...answers(6, 200, 31)] }, /^honest p95/],
  [{ discarded: 11 }, /^at most 10/],
  [{ attacked: answers(1, 200, 10, true) }, /^no wrong reply/],
  [{ failing: [...answers(1, 403), ...answers(1, 201)] }, /^no wrong reply/],
  [{ failing: answers(5, 401) }, /^the attack reaches/],
])("each target is missed by the figure that it is about, case %#", (change, missed) => {
  expect(reportOf({ capacity: 90, heavy: [], failing: figuresOf({ ...good, ...change }) }).missed.join()).toMatch(
    missed,
  );
});

test("slow replies miss a target, but only wrong behaviour is a fault", () => {
  const slow = answers(100, 200, 31);
  const failing = figuresOf({ ...good, attacked: slow, sanctioned: 1 });
  const heavy = [heavyFiguresOf("a crawler", [{ quiet: good.quiet, beside: slow, own: answers(1, 200) }])];
  const { missed, faults } = reportOf({ capacity: 90, heavy, failing });
  expect(missed).toHaveLength(3);
  expect(faults).toEqual(["no honest user is sanctioned"]);
});

test.each([
  [answers(1, 200, 30), 200, /^$/],
  [[...answers(998, 200), ...answers(2, 429)], 200, /^99.9 %/],
  [answers(1, 200, 31), 200, /^honest p95/],
  [answers(1, 200), 429, /^the service also answers/],
])("so is each target beside a heavy load, case %#", (beside, status, missed) => {
  const heavy = [heavyFiguresOf("a crawler", [{ quiet: good.quiet, beside, own: answers(1, status) }])];
  expect(reportOf({ capacity: 90, heavy }).missed.join()).toMatch(missed);
});

test("one slow turn of four is not averaged away", () => {
  const turns = [10, 40, 10, 10].map((ms) => ({ quiet: good.quiet, beside: answers(100, 200, ms), own: [] }));
  expect(heavyFiguresOf("a crawler", turns).p95Ratio).toBe(4);
});

test.each([
  [[100, 100, 100], /^$/],
  [[99, 99, 99], /^a flooded cluster/],
  [[125, 0, 125], /^a flooded cluster/],
])("every flood counts, and is compared with the better of the other loads: %j", (floods, missed) => {
  const round = { first: 100, crowded: 125, second: 100, third: 100, offered: 1_250, generatorCores: 0 };
  const overload = overloadFiguresOf(
    floods.map((served) => ({ ...round, served, megabytes: 1 })),
    1,
  );
  expect(reportOf({ capacity: 90, heavy: [], overload }).missed.join()).toMatch(missed);
});

test.each([
  [[250, 250, 250], []],
  [[251, 200, 200], ["the memory of an overloaded regulator is level"]],
  [[200, 225, 251], ["the memory of an overloaded regulator is level"]],
])("memory that grows by over a quarter in any flood is a fault: %j", (floods, faults) => {
  const round = { first: 100, crowded: 100, second: 100, third: 100, offered: 1_000, served: 100, generatorCores: 0 };
  const overload = overloadFiguresOf(
    floods.map((megabytes) => ({ ...round, megabytes })),
    200,
  );
  expect(reportOf({ capacity: 90, heavy: [], overload }).faults).toEqual(faults);
  // Programs that read the JSON of 0.3.0 expect a pair in each round.
  expect(overload.rounds.map(({ megabytes }) => megabytes)).toEqual(floods.map((late) => [200, late]));
});
