/**
 * Real clients on persistent connections: a transfer succeeds after any other page. A client that is not installed is
 * skipped with a notice.
 */
import { execFile, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type BankListener, openBankListener } from "./bank-listener.test-support.ts";

const SLOW_START_MS = 120_000;
const FIXTURES = fileURLToPath(new URL("../../../fixtures/http-clients/", import.meta.url));
const PAGES = ["/healthz", "/readyz", "/v1/openapi.json", "/v1/requests/ab", "/nothing"];
const JSON_TYPE = "content-type: application/json";

let listener: BankListener;
beforeAll(async () => {
  listener = await openBankListener();
});
afterAll(() => listener.api.close());

const isInstalled = (command: string, ...versionArguments: string[]): boolean =>
  spawnSync(command, versionArguments, { stdio: "ignore" }).status === 0;

/** Lines of standard output. */
const run = (command: string, options: readonly string[], input = ""): Promise<string[]> =>
  new Promise((resolve, reject) => {
    const child = execFile(command, options, { timeout: SLOW_START_MS }, (error, output, errors) =>
      error ? reject(new Error(`${error.message}\n${errors}`)) : resolve(output.trimEnd().split("\n")),
    );
    // A client may stop reading its input once it has its response.
    child.stdin?.on("error", () => undefined).end(input);
  });

/** What five transfers of `first` and the amounts after it print. */
const transfersFrom = (first: number): string[] => PAGES.map((_, index) => `200 {"paid":${first + index}}`);

test("fetch, whose connections are undici's", { timeout: SLOW_START_MS }, async () => {
  const answers: string[] = [];
  for (const [index, page] of PAGES.entries()) {
    await (await fetch(listener.api.url + page)).text();
    const body = JSON.stringify({ amount: 400 + index });
    const headers = { "content-type": "application/json" };
    const answer = await fetch(`${listener.api.url}/v1/operations/transfer`, { method: "POST", headers, body });
    answers.push(`${answer.status} ${await answer.text()}`);
  }
  expect(answers).toEqual(transfersFrom(400));
});

test("curl", { timeout: SLOW_START_MS }, async ({ skip }) => {
  if (!isInstalled("curl", "--version")) return skip("curl is not installed");
  const transfer = `${listener.api.url}/v1/operations/transfer`;
  const ask = (...options: string[]): Promise<string[]> =>
    run("curl", ["-sS", "-w", "\n%{http_code} %{num_connects}\n", ...options]);
  const pages = await ask(...PAGES.map((page) => listener.api.url + page));
  // One connection for all of them.
  expect(pages.filter((line) => /^\d{3} \d$/.test(line))).toEqual(["200 1", "200 0", "200 0", "404 0", "404 0"]);
  const ways = [
    ["--http1.0"],
    ["--http2"],
    ["-H", "expect: 100-continue"],
    ["-H", "transfer-encoding: chunked"],
    ["--request-target", transfer],
  ];
  for (const [index, way] of ways.entries()) {
    const answer = await ask(...way, "-H", JSON_TYPE, "-d", `{"amount":${500 + index}}`, transfer);
    expect(answer, way.join(" ")).toEqual([`{"paid":${500 + index}}`, "200 1"]);
  }
  const largeBody = ["-H", JSON_TYPE, "-H", "expect:", "--data-binary", "@-", transfer];
  const large = await run("curl", ["-sS", "-w", "\n%{http_code}", ...largeBody], "x".repeat(20_000_000));
  expect(large.at(-1)).toBe("413");
  return undefined;
});

test("Python's http.client", { timeout: SLOW_START_MS }, async ({ skip }) => {
  if (!isInstalled("python3", "--version")) return skip("python3 is not installed");
  const lines = await run("python3", [`${FIXTURES}client.py`, String(listener.api.port), "http.client"]);
  expect(lines).toEqual([...transfersFrom(100), "413 application/problem+json"]);
  return undefined;
});

test("Python's requests", { timeout: SLOW_START_MS }, async ({ skip }) => {
  if (!isInstalled("python3", "-c", "import requests")) return skip("requests for python3 is not installed");
  expect(await run("python3", [`${FIXTURES}client.py`, String(listener.api.port), "requests"])).toEqual(
    transfersFrom(200),
  );
  return undefined;
});

test("Java's HttpClient", { timeout: SLOW_START_MS }, async ({ skip }) => {
  if (!isInstalled("javac", "-version")) return skip("a Java development kit is not installed");
  const lines = await run("java", ["-XX:TieredStopAtLevel=1", `${FIXTURES}Client.java`, String(listener.api.port)]);
  expect(lines).toEqual([...transfersFrom(300), "413 application/problem+json"]);
  return undefined;
});
