/** The page of docs/develop/client.md, built with Vite, calls Conduit over HTTPS from another origin. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import { createClient } from "@redoubt/client";
import { build, preview } from "vite";
import { expect, onTestFinished } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { check, scratch, useCluster } from "../harness/suite.ts";
import { inBrowser } from "../support/log-in.ts";
import { writeCertificate } from "../support/short-certificate.ts";

const CONDUIT = join(projectRoot, "examples/conduit");
const url = `https://localhost:${scratch.portBase}`;
const root = join(scratch.data, "page");
const certificate = join(scratch.data, "cert.pem");
const vite = { root, configFile: false, logLevel: "error" } as const;

const cluster = useCluster(async () => {
  writeCertificate(scratch.data, Date.now() + 90 * 86_400_000);
  return ["--app", CONDUIT, "--production", "--tls-cert", certificate, "--tls-key", join(scratch.data, "key.pem")];
}, "cluster");

const built = check("the manual's page compiles without the types of Node.js, and Vite builds it", async () => {
  const manual = readFileSync(join(projectRoot, "docs/develop/client.md"), "utf8")
    .replace('"redoubt/client"', '"@redoubt/client"')
    .replace("./contract.ts", join(CONDUIT, "contract.ts"))
    .replace("https://api.example.com", url);
  mkdirSync(root);
  // React and TanStack Query are the console's.
  symlinkSync(join(projectRoot, "node_modules"), join(root, "node_modules"));
  for (const [, name = "", text = ""] of manual.matchAll(/```tsx?\n\/\/ (\S+)\n(.*?)```/gs))
    writeFileSync(join(root, name), text);
  writeFileSync(join(root, "index.html"), '<div id="root"></div><script type="module" src="/main.tsx"></script>');
  const compilerOptions = {
    module: "preserve",
    jsx: "react-jsx",
    types: [],
    strict: true,
    skipLibCheck: true,
    noEmit: true,
    allowImportingTsExtensions: true,
  };
  writeFileSync(join(root, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["main.tsx"] }));
  const tsc = spawnSync(process.execPath, ["node_modules/typescript/bin/tsc"], { cwd: root, encoding: "utf8" });
  expect([tsc.stdout, tsc.status]).toEqual(["", 0]);
  await build(vite);
});

check("the page registers, logs in, writes once despite a lost reply, and obeys a 429", [built], async () => {
  const server = await preview({ ...vite, preview: { host: "127.0.0.1", port: 0 } });
  onTestFinished(() => server.close());
  const origin = server.resolvedUrls?.local[0] ?? "";
  await inBrowser(async (page) => {
    await page.goto(origin);
    await enter(page, "Register", "correct horse", "Hello, ada");
    await page.evaluate(() => sessionStorage.clear());
    await enter(page, "Register", "correct horse", "You already have an account.");
    await enter(page, "Log in", "wrong horse", "email or password is invalid");
    await enter(page, "Log in", "correct horse", "Hello, ada");

    const publish = await publisher(page);
    expect(await publish("Once")).toEqual(["lost", "replayed"]);
    expect(await page.getByRole("listitem").allTextContents()).toEqual(["Once"]);

    const rule = ["slow", 'operation == "publish"', "--action", "reject", "--rate", "1/8s"];
    await cluster.redoubt("rule", "add", ...rule, "--mode", "enforce", "--skip-backtest");
    let responses: string[] = [];
    for (let number = 0; number < 100 && !responses.includes("429"); number++) responses = await publish(`${number}`);
    // A retry before the time would get a second 429.
    expect(responses).toEqual(["429", expect.stringMatching(/^(200|replayed)$/)]);
  }, true);
  return `${origin} to ${url}`;
});

check("Node.js calls over HTTPS only if it trusts the certificate", async () => {
  const trusting = createClient({ url, ca: readFileSync(certificate, "utf8") });
  onTestFinished(trusting.close);
  expect(await trusting.run("list-articles", {})).toHaveProperty("articles");
  await expect(createClient({ url }).run("list-articles", {}, { deadlineMs: 5_000 })).rejects.toThrow("self-signed");
});

async function enter(page: Page, name: string, password: string, shown: string): Promise<void> {
  await page.getByLabel("Username").fill("ada");
  await page.getByLabel("Email").fill("ada@example.org");
  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name }).click();
  await page.getByText(shown).waitFor();
}

/**
 * Returns a function that publishes and lists the responses. The first success is dropped on its way to the page.
 * Playwright's own routing is not used, because it answers CORS preflights itself.
 */
async function publisher(page: Page): Promise<(title: string) => Promise<string[]>> {
  const session = await page.context().newCDPSession(page);
  const responses: string[] = [];
  let hasLost = false;
  session.on("Fetch.requestPaused", ({ requestId, request, responseStatusCode: status = 500, responseHeaders }) => {
    const isLost = status === 200 && !hasLost;
    hasLost ||= isLost;
    const isReplayed = responseHeaders?.some(({ name }) => name.toLowerCase() === "idempotent-replayed");
    // A busy machine may add a 503 or 504.
    if (request.method === "POST" && status < 500)
      responses.push(isLost ? "lost" : isReplayed ? "replayed" : `${status}`);
    if (isLost) void session.send("Fetch.failRequest", { requestId, errorReason: "ConnectionReset" });
    else void session.send("Fetch.continueRequest", { requestId });
  });
  await session.send("Fetch.enable", { patterns: [{ urlPattern: "*/publish", requestStage: "Response" }] });
  return async (title) => {
    await page.getByLabel("Title").fill(title);
    await page.getByRole("button", { name: "Publish" }).click();
    await page.getByText(title, { exact: true }).waitFor();
    return responses.splice(0);
  };
}
