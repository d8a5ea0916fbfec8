import { closeSync, openSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { basename } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { checkPorts } from "./check-ports.ts";

let taken: Server | undefined;
afterEach(() => new Promise<void>((resolve) => (taken ? taken.close(() => resolve()) : resolve())));

/** Listens on "::", the usual default, which also binds every IPv4 address. */
async function takePort(): Promise<number> {
  const server = createServer();
  taken = server;
  await new Promise<void>((resolve) => server.listen(0, () => resolve()));
  return (server.address() as AddressInfo).port;
}

test.each([
  [0, "client API"],
  [12, "servers"],
  [75, "Postgres"],
])("a port that another program holds on all addresses is refused with its name (offset %i)", async (offset, what) => {
  // The listing of our descriptors reuses this number, which is closed again before the socket's is looked at.
  const lower = openSync("/dev/null", "r");
  const port = await takePort();
  closeSync(lower);
  const cluster = { portBase: port - offset, nodes: [] as unknown } as ClusterFile;
  const message = await checkPorts(cluster, true).then(
    () => "free",
    (error: Error) => error.message,
  );
  // If a neighbouring port is also taken, it may be reported first.
  expect(message).toMatch(/^port \d+ \(.*\) is taken by /);
  if (message.startsWith(`port ${port} `))
    expect(message).toContain(`(${what}) is taken by ${basename(process.execPath)} (pid ${process.pid})`);
});
