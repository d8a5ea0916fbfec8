/** The HTTPS port of a cluster on one machine: the command line without a data folder, the console and the metrics. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import { rootCertificates } from "node:tls";
import { afterAll, expect } from "vitest";
import { redoubtProgram } from "../../tooling/setup/scratch.mjs";
import { ApplicationFolders } from "../applications/application-folders.ts";
import { startCommand } from "../harness/command.ts";
import { check, step, useCluster } from "../harness/suite.ts";
import { inBrowser, logIn } from "../support/log-in.ts";

/** The certificate names the first of these only. */
const [ADDRESS, OTHER_NAME] = ["127.0.0.1", "127.0.0.2"];
const cluster = useCluster(["--nodes", "3", "--admin-address", ADDRESS, "--admin-name", "localhost"]);

const laptop = mkdtempSync(join(tmpdir(), "redoubt-laptop-"));
const folders = new ApplicationFolders();
afterAll(() => {
  rmSync(laptop, { recursive: true });
  folders.remove();
});

const urlAt = (host: string): string => `https://${host}:${cluster.portBase + 97}`;
const caFile = (): string => join(cluster.data, "ca", "certificate.pem");

function saved(name: string, content: string): string {
  writeFileSync(join(laptop, name), content);
  return join(laptop, name);
}

const tokenFor = (role: string) =>
  step(async () => saved(role, (await cluster.redoubt("token", "add", role, "--role", role)).token));
const [admin, viewer] = [tokenFor("admin"), tokenFor("viewer")];

/** Runs `redoubt` where there is no data folder. */
async function remotely(...words: string[]) {
  const environment = {
    REDOUBT_DATA: join(laptop, "absent"),
    REDOUBT_API_URL: urlAt(ADDRESS),
    REDOUBT_API_TOKEN_FILE: await admin(),
    REDOUBT_CA_FILE: caFile(),
  };

  return startCommand([process.execPath, redoubtProgram, ...words], { environment }).ended;
}

const refusal = (cause: string) => ({ code: 1, stderr: expect.stringContaining(cause) });

check("a version is uploaded and deployed, and both are audited under the token's name", async () => {
  const deployed = await remotely("app", "deploy", folders.make(2, []), "--json");
  expect(deployed.code, deployed.stderr).toBe(0);
  const { hash, ...version } = JSON.parse(deployed.stdout);
  expect(version).toMatchObject({ version: 2, state: "current", deployedBy: "token:admin" });
  const entries = await cluster.redoubt("audit", "list", "--action", "applications.upload");
  expect(entries).toMatchObject([{ subject: hash, outcome: "succeeded" }]);
  expect(JSON.stringify(entries)).toContain("token:admin");
  expect(JSON.stringify(entries).length).toBeLessThan(2_000);
});

check("errors name the wrong certificate, token or role", async () => {
  const stranger = saved("stranger.pem", rootCertificates[0] ?? "");
  expect(await remotely("status", "--ca-file", stranger)).toMatchObject(refusal("not from a trusted authority"));
  const port = cluster.portBase + 97;
  const balancer = createServer((socket) => pipeline(socket, connect(port, ADDRESS), socket, () => undefined));
  await once(balancer.listen(port, OTHER_NAME), "listening");
  const throughBalancer = await remotely("status", "--url", urlAt(OTHER_NAME)).finally(() => balancer.close());
  expect(throughBalancer).toMatchObject(refusal("is for other names"));
  const unknown = saved("unknown", `rat_${"a".repeat(43)}`);
  expect(await remotely("status", "--token-file", unknown)).toMatchObject(refusal("does not know the API token"));
  expect(await remotely("app", "check", folders.make(3, []), "--token-file", await viewer())).toMatchObject(
    refusal("Your role (viewer) may not do this"),
  );
  expect(await remotely("token", "add", "more")).toMatchObject(refusal("on the manager's host"));
});

async function scrape(token: string): Promise<{ status: number | undefined; body: string }> {
  const options = { ca: readFileSync(caFile()), headers: { authorization: `Bearer ${token}` }, agent: false };
  const [answer] = (await once(get(`${urlAt(ADDRESS)}/metrics`, options), "response")) as [IncomingMessage];
  return { status: answer.statusCode, body: await text(answer) };
}

check("the metrics need a token, and a revoked token stops working", async () => {
  const token = readFileSync(await viewer(), "utf8");
  expect(await scrape(token)).toMatchObject({ status: 200, body: expect.stringContaining("redoubt_node_up") });
  expect((await scrape(cluster.secret("admin-token"))).status).toBe(401);
  await cluster.redoubt("token", "revoke", "viewer");
  expect((await scrape(token)).status).toBe(401);
  expect(await remotely("status", "--token-file", await viewer())).toMatchObject(refusal("viewer was revoked"));
});

check("a user logs in to the console over HTTPS, under a name other than the first, and it is live", async () => {
  expect((await cluster.firstStart()).remote).toEqual({ url: urlAt("localhost"), caFile: caFile() });
  // The checks above verify the certificate.
  await inBrowser(async (page) => {
    await logIn(page, { ...cluster.access, url: urlAt(ADDRESS) });
    expect(await page.context().cookies()).toContainEqual(expect.objectContaining({ secure: true, httpOnly: true }));
  }, true);
});
