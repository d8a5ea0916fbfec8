import { join } from "node:path";
import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { DatabaseKeeper, type DatabaseState } from "./database-keeper.ts";
import { makeTestFolder, removeTestFolder } from "./test-folders.ts";

const timeoutMs = 120_000;
const afterTest = (end: () => Promise<void>) => onTestFinished(end, timeoutMs);

async function newKeeper(): Promise<{ keeper: DatabaseKeeper; states: DatabaseState[]; dataDirectory: string }> {
  const directory = await makeTestFolder();
  afterTest(() => removeTestFolder(directory));
  const dataDirectory = join(directory, "pg");
  const states: DatabaseState[] = [];
  const keeper = new DatabaseKeeper({
    database: "bank",
    embedded: { dataDirectory, port: 0 },
    onState: (state) => states.push(state),
  });
  afterTest(() => keeper.stop({ leaveRunning: false }));
  return { keeper, states, dataDirectory };
}

async function answer(url: string): Promise<unknown> {
  const client = new pg.Client({ connectionString: url });
  client.on("error", () => undefined);
  await client.connect();
  const { rows } = await client.query("SELECT 1 AS one");
  await client.end();
  return rows;
}

function lastPid(states: DatabaseState[]): number {
  const state = states.at(-1);
  if (state?.kind !== "up" || state.pid === undefined) throw new Error("the database is not up");
  return state.pid;
}

test("a killed database restarts automatically, at the same URL", { timeout: timeoutMs }, async () => {
  const { keeper, states } = await newKeeper();
  expect(() => keeper.url()).toThrow(/not been started/);
  await keeper.start();
  const url = keeper.url();
  expect(await answer(url)).toEqual([{ one: 1 }]);

  const firstPid = lastPid(states);
  process.kill(firstPid, "SIGKILL");
  await expect.poll(() => states.map(({ kind }) => kind), { timeout: 60_000 }).toEqual(["up", "down", "up"]);
  expect(keeper.url()).toBe(url);
  expect(lastPid(states)).not.toBe(firstPid);
  expect(await answer(url)).toEqual([{ one: 1 }]);
});

test("a keeper that left its database running hands it to the next one", { timeout: timeoutMs }, async () => {
  const { keeper, states, dataDirectory } = await newKeeper();
  await keeper.start();
  const port = Number(new URL(keeper.url()).port);
  const pid = lastPid(states);
  await keeper.stop({ leaveRunning: true });
  expect(states.at(-1)).toEqual({ kind: "stopped" });

  const next = new DatabaseKeeper({ database: "bank", embedded: { dataDirectory, port } });
  await next.start();
  expect(next.state).toEqual({ kind: "up", pid, adopted: true });
  expect(await answer(next.url())).toEqual([{ one: 1 }]);

  // An adopted instance is not a child process, but its exit is still detected.
  process.kill(pid, "SIGKILL");
  await expect.poll(() => next.state, { timeout: 60_000 }).toMatchObject({ kind: "up", adopted: false });
  await next.stop({ leaveRunning: false });
  expect(next.state).toEqual({ kind: "stopped" });
});

test("for an external database, only the URL is provided", async () => {
  const keeper = new DatabaseKeeper({
    database: "bank",
    externalUrl: "postgresql://somebody@db.example/bank",
    embedded: { dataDirectory: "/nonexistent", port: 1 },
  });
  await keeper.start();
  expect(keeper.url()).toBe("postgresql://somebody@db.example/bank");
  await keeper.stop({ leaveRunning: false });
});
