import type { Server } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { waitUntil } from "../adapters/testing/wait.ts";
import { LifeLine, offerLifeLine } from "./life-line.ts";

const scratch = useScratch();
let breaks = 0;
const line = new LifeLine(() => breaks++);
const path = () => join(scratch.path, "a");

beforeEach(() => {
  breaks = 0;
});
afterEach(() => {
  line.close();
});

/** The returned function closes the socket and its connections, as the kernel does at process exit. */
async function held(): Promise<() => void> {
  const server = offerLifeLine(path()) as Server;
  const sockets: { destroy(): void }[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  await waitUntil(() => {
    line.hold(path());
    return line.isHeld && sockets.length > 0;
  }, "the connection");
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

test("breaks when the other process exits, reports that once, and can reconnect", async () => {
  const end = await held();
  expect(breaks).toBe(0);
  end();
  await waitUntil(() => breaks > 0, "word of it");
  expect([breaks, line.isHeld]).toEqual([1, false]);
  (await held())();
  await waitUntil(() => breaks > 1, "word of it again");
});

test("is not connected if nobody listens, or if the path is too long for a socket", async () => {
  line.hold(path());
  expect(offerLifeLine(join(scratch.path, "x".repeat(104)))).toBeUndefined();
  line.hold(join(scratch.path, "x".repeat(104)));
  expect([line.isHeld, breaks]).toEqual([false, 0]);
});
