import { createServer } from "node:net";
import { expect, it } from "vitest";
import { addressOf, processFacts, withoutSecrets } from "./process-facts.ts";

it("redacts possible secrets from command lines", () => {
  expect(withoutSecrets(["node", "server.js", "--password", "hunter2", "--port", "7400"])).toEqual([
    "node",
    "server.js",
    "--password",
    "•••",
    "--port",
    "7400",
  ]);
  expect(withoutSecrets(["--admin-token=abc", "API_KEY=abc", "--key", "--json", "monkey"])).toEqual([
    "--admin-token=•••",
    "API_KEY=•••",
    "--key",
    "--json",
    "monkey",
  ]);
});

it("reads addresses as the kernel writes them", () => {
  expect(addressOf("0100007F:1CE8")).toBe("127.0.0.1:7400");
  expect(addressOf("00000000000000000000000001000000:0050")).toBe("[0:0:0:0:0:0:0:1]:80");
});

it("names the sockets that a process has open", async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address() as { port: number };
  const { openFiles } = processFacts(process.pid);
  server.close();
  expect(openFiles.map(({ socket }) => socket?.local)).toContain(`127.0.0.1:${address.port}`);
});
