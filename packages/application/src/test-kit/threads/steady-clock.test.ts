import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

const PROGRAM = `
import { steadyClockAndRandomness } from "${new URL("steady-clock.ts", import.meta.url)}";
const resetTo = steadyClockAndRandomness();
const { Now } = Temporal;
const observe = () => {
  resetTo(Date.parse("2026-06-10T23:30:00Z"));
  const local = [Now.zonedDateTimeISO(), Now.plainDateTimeISO(), Now.plainDateISO("Asia/Tokyo"), Now.plainTimeISO()];
  return [Math.random(), new Date(), Now.instant(), ...local];
};
console.log(JSON.stringify([observe(), observe()]));`;

it("gives every run the request's time, in Date and in Temporal, and the same random numbers", () => {
  const [first, second] = JSON.parse(execFileSync(process.execPath, ["-e", PROGRAM], { encoding: "utf8" }));
  expect(second).toEqual(first);
  expect(first.slice(1)).toEqual([
    "2026-06-10T23:30:00.000Z",
    "2026-06-10T23:30:00Z",
    "2026-06-10T23:30:00+00:00[UTC]",
    "2026-06-10T23:30:00",
    "2026-06-11",
    "23:30:00",
  ]);
});
