import { expect, test } from "vitest";
import { z } from "zod";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { working } from "../../membership/waits.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { cancelled, done, type JobType } from "./job.ts";

const scratch = useScratch();
const startManager = () => new TestJobs(new MemoryFile(scratch.path));
const endless: JobType<unknown> = { schema: z.unknown(), step: async () => working("copying"), cancel: "it must end." };
const fields = { title: "The work", startedBy: "ada", data: { size: "five" } };

test("a job whose stored state is invalid fails with the field, and takes no step", async () => {
  startManager().define("moves", endless).start(fields);
  const next = startManager();
  next.define("moves", { ...endless, schema: z.object({ size: z.int() }) }).open();
  await next.step();
  expect(next.of()[0]?.stored).toMatchObject({ state: "failed", detail: expect.stringContaining("data.size") });
});

test("a step that throws blocks the job until a retry succeeds", async () => {
  let failures = 1;
  const step = async () => (failures-- > 0 ? Promise.reject(new Error("no space")) : done("copied"));
  const job = startManager()
    .define("moves", { ...endless, step })
    .start(fields);
  await Promise.all([job.step(), job.step()]);
  expect(job.wait).toEqual({ state: "blocked", detail: "retrying after an error: no space" });
  await job.step();
  expect([job.stored.state, job.wait]).toEqual(["done", undefined]);
});

test("a stored job excludes others before it continues", () => {
  const { stored } = startManager()
    .define("degree-change", endless)
    .start({ ...fields, subject: "state-replica" });
  const next = startManager();
  const degrees = next.define("degree-change", endless);
  for (const component of ["state-replica", "state-master"]) expect(() => degrees.admit(component)).toThrow(stored.id);
  expect(() => degrees.admit("execution-server")).not.toThrow();
  expect(() => next.define("moves", endless).admit()).toThrow("The work is already running");
  expect(next.define("settings", endless).obstacle()).toEqual({
    state: "queued",
    detail: `the work goes first (job ${stored.id})`,
  });
  expect(next.define("backup", endless).obstacle()).toBeUndefined();
});

test("cancelling needs the permission of the job's kind, and a job that allows it", async () => {
  const jobs = startManager();
  const cancel: JobType<unknown>["cancel"] = { needs: "node.manage", run: (job) => job.report(cancelled("stopped")) };
  const { id } = jobs.define("moves", { ...endless, cancel }).start(fields).stored;
  const as = (role: "operator" | "admin", job = id) => jobs.cancel(job, { name: "ada", role, via: "local" }, "a test");
  await expect(as("operator")).rejects.toThrow("may not cancel");
  expect((await as("admin")).stored).toMatchObject({ state: "cancelled", cancelledBy: "ada" });
  await expect(as("admin")).rejects.toThrow("has already ended");
  await expect(as("admin", "none")).rejects.toMatchObject({ code: "not-found", field: "id" });
  await expect(as("admin", jobs.define("rotation", endless).start(fields).stored.id)).rejects.toThrow("it must end.");
});

test("the store keeps every running job and ten ended ones of a kind", () => {
  const reviews = startManager().define("review", endless);
  reviews.start({ ...fields, subject: "slow" });
  for (let count = 0; count < 15; count++) reviews.start(fields).report(done("ran"));
  const { all, running } = startManager().define("review", endless);
  expect([all.length, running.length]).toEqual([11, 1]);
});
