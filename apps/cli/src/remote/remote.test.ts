import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { afterAll, afterEach, expect, onTestFinished, test, vi } from "vitest";
import { buildProgram } from "../program.ts";
import { originsOf } from "./credentials.ts";
import { RemoteTransport } from "./transport.ts";

const TOKEN = `rat_${"a".repeat(43)}`;
const folder = mkdtempSync(join(tmpdir(), "redoubt-remote-"));
const [tokenFile, otherFile] = [join(folder, "token"), join(folder, "other")];
writeFileSync(tokenFile, `${TOKEN}\n`);
writeFileSync(otherFile, "something else");
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const run = (...args: string[]): Promise<Command> => buildProgram().parseAsync(args, { from: "user" });

async function serve(answer: RequestListener) {
  const server = createServer(answer);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function serveManager() {
  const calls: string[] = [];
  const { url } = await serve((request, response) => {
    calls.push(`${request.url?.split("?")[0]} ${request.headers.authorization}`);
    response.writeHead(200, { "content-type": "application/json" }).end('[{"result":{"data":{"json":[]}}}]');
  });
  return { url, calls };
}

test("a command reaches the first address that listens, with the token from the file", async () => {
  const [backup, primary] = [await serve(() => undefined), await serveManager()];
  await once(backup.server.close(), "close");
  const output = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  await run("--url", `${backup.url},${primary.url}`, "token", "list", "--token-file", tokenFile, "--json");
  expect(primary.calls).toEqual([`/api/trpc/tokens.list Bearer ${TOKEN}`]);
  expect(output).toHaveBeenCalledWith("[]\n");
});

test("--data overrides a URL in the environment", async () => {
  const { url, calls } = await serveManager();
  vi.stubEnv("REDOUBT_API_URL", url);
  vi.stubEnv("REDOUBT_API_TOKEN", TOKEN);
  await expect(run("status", "--data", folder)).rejects.toThrow("no cluster found");
  expect(calls).toEqual([]);
});

test.each([
  [[], "needs an API token"],
  [["--token-file", TOKEN], "not the token itself"],
  [["--token-file", otherFile], "only a token from redoubt token add"],
  [["--token-file", join(folder, "absent")], "cannot be read (ENOENT)"],
  [["--token-file", tokenFile, "--ca-file", otherFile], "a certificate in PEM form expected"],
  [["--token-file", tokenFile, "--data", folder], "--url and --data name two clusters"],
])("status --url with %j sends nothing", async (flags, message) => {
  const { url, calls } = await serveManager();
  const failure = await run("status", "--url", url, ...flags).catch((error: unknown) => error);
  expect(failure).toMatchObject({ exitCode: 2, message: expect.stringContaining(message) });
  expect(calls).toEqual([]);
});

test.each(["up", "down", "backup x", "backup verify x", "restore x"])("%s must run on a host", async (line) => {
  const { url } = await serveManager();
  await expect(run(...line.split(" "), "--data", folder, "--url", url)).rejects.toThrow("run it on that host");
});

test("down does not stop a local cluster in place of the remote one", async () => {
  vi.stubEnv("REDOUBT_DATA", folder);
  vi.stubEnv("REDOUBT_API_URL", (await serveManager()).url);
  await expect(run("down")).rejects.toThrow("REDOUBT_API_URL is set, but down");
});

test("plain HTTP is for loopback only", () => {
  expect(originsOf("http://localhost:7401/x,https://a.example")).toEqual([
    "http://localhost:7401",
    "https://a.example",
  ]);
  for (const url of ["http://a.example", "http://127.0.0.1.example", "https://a.example,http://192.0.2.1"])
    expect(() => originsOf(url)).toThrow("a token must not cross a network unencrypted");
  expect(() => originsOf("a.example:7497")).toThrow("a URL such as");
});

test.each(["GET", "POST"])("an interrupted %s goes to the next address", async (method) => {
  const [crashing, next] = [await serve((request) => request.socket.destroy()), await serveManager()];
  const answer = await new RemoteTransport([crashing.url, next.url], undefined).send("/x", { method });
  expect(answer.status).toBe(200);
});

test("a change that no manager answers may have taken effect", async () => {
  const crashing = await serve((request) => request.socket.destroy());
  const sent = new RemoteTransport([crashing.url], undefined, 0).send("/x", { method: "POST" });
  await expect(sent).rejects.toThrow("may have taken effect");
});

test("a redirect is not followed, and a port without TLS is named as such", async () => {
  const elsewhere = await serveManager();
  const { url } = await serve((_request, response) => response.writeHead(307, { location: elsewhere.url }).end());
  await expect(new RemoteTransport([url], undefined).send("/x", {})).rejects.toThrow("status 307");
  expect(elsewhere.calls).toEqual([]);
  const overTls = new RemoteTransport([url.replace("http", "https")], undefined, 0);
  await expect(overTls.send("/x", {})).rejects.toThrow("does not speak TLS");
});
