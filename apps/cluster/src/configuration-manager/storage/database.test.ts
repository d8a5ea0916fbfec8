import { expect, test } from "vitest";
import { DATABASE_START_MS, startTestDatabase } from "../testing/manager-database.ts";

test(
  "background work that a shutdown interrupts does not fail, and other failures still do",
  async () => {
    const { database, stop } = await startTestDatabase();
    await expect(database.persistently(() => Promise.reject(new Error("a bug")))).rejects.toThrow("a bug");
    let interrupt = (_error: Error): void => undefined;
    const query = new Promise<never>((_resolve, reject) => {
      interrupt = reject;
    });
    const work = database.persistently(() => query).catch(() => "failed");
    await stop();
    interrupt(new Error("timeout exceeded when trying to connect"));
    const nextTurn = new Promise((resolve) => setImmediate(resolve, "abandoned"));
    expect(await Promise.race([work, nextTurn])).toBe("abandoned");
  },
  DATABASE_START_MS,
);
