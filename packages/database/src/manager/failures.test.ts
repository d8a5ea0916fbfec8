import { expect, test } from "vitest";
import { useTwoManagers } from "../testing/two-managers.test-support.ts";

const managers = useTwoManagers();
const on = (time: string): Date => new Date(`2026-12-03T${time}Z`);
const failure = (time: string, cause = "signal SIGKILL") => ({
  subject: "state-replica-2",
  component: "state-replica",
  node: "node-4",
  cause,
  at: on(time),
});

test("failures are counted by hour and cause, once each despite duplicate reports", async () => {
  const { store, other } = managers;
  for (const time of ["10:05:00", "10:20:00", "10:59:59"]) await store.failures.count(failure(time));
  await other.failures.count(failure("10:59:59"));
  await other.failures.count(failure("10:20:00"));
  await store.failures.count(failure("11:00:01"));
  await store.failures.count(failure("10:30:00", "silent\0".padEnd(900, "!")));
  const counted = await other.failures.since(on("10:40:00"));
  expect(counted).toMatchObject([
    { hour: on("11:00:00"), count: 1, firstAt: on("11:00:01") },
    { hour: on("10:00:00"), count: 3, firstAt: on("10:05:00"), lastAt: on("10:59:59"), node: "node-4" },
  ]);
  await store.failures.forgetBefore(on("11:00:00"));
  expect(await store.failures.since(on("00:00:00"))).toHaveLength(1);
});
