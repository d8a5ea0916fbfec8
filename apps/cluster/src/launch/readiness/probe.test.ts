import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { portsOf } from "../../runtime/ports.ts";
import { recordProcess } from "../../runtime/record-process.ts";
import { probe } from "./probe.ts";
import { awaitReady } from "../start.ts";

const NEVER = new AbortController().signal;

async function serve(listener: RequestListener): Promise<{ port: number; url: string }> {
  const server = createServer(listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { port, url: `http://127.0.0.1:${port}/` };
}

test("a probe returns the status of a complete answer", async () => {
  const { url } = await serve((_request, response) => response.end("page"));
  expect(await probe(url, NEVER)).toBe(200);
});

test("a probe gives up on a page that never ends", async () => {
  const { url } = await serve((_request, response) => response.write("half a page"));
  expect(await probe(url, NEVER, 50)).toBe("no answer within 0.05 s");
});

test("an interruption ends a probe at once", async () => {
  const interruption = new AbortController();
  const { url } = await serve(() => interruption.abort());
  expect(await probe(url, interruption.signal)).toBe("the error ABORT_ERR");
});

test("a console that answers 500 fails the start after four minutes, however busy the machine is", async () => {
  const scratch = testFolder();
  recordProcess(dataLayout(scratch).run, "node-1", process.pid);
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const { port, url } = await serve((_request, response) => {
    vi.advanceTimersByTime(125_000);
    response.writeHead(500).end();
  });
  const cluster = { portBase: port - portsOf(0).console, nodes: [] } as unknown as ClusterFile;
  await expect(awaitReady(cluster, scratch, () => undefined, NEVER, ["console"])).rejects.toThrow(
    `the console was not ready within 250 s (${url}login gave status 500)`,
  );
});
