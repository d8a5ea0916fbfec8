/** Support for an end user of examples/billing, which has no logout of its own. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { send } from "../harness/http.ts";
import { check, step, useCluster } from "../harness/suite.ts";
import { inBrowser, logIn } from "../support/log-in.ts";
import { expectAccessible } from "../support/test.ts";

const ADA = { email: "ada@example.org", password: "correct horse" };
const cluster = useCluster(["--app", join(projectRoot, "examples/billing"), "--production"]);

const post = (path: string, body: object, key = "") =>
  send({ ...cluster.caller, key }, path, { method: "POST", body: JSON.stringify(body) });
const callWith = (token: string) => post("/tenants", { name: "Acme" }, token);

const ada = step(async () => {
  const { id, token } = JSON.parse((await post("/users", ADA)).text);
  return { principal: `user:${id}`, token };
});

check("she is found by address, ID and reference, and the printed command unblocks her", async () => {
  const { principal, token } = await ada();
  const reference = String((await callWith(token)).headers["redoubt-request-id"]);
  await cluster.api.blocks.block.mutate({ host: principal, reason: "spam" });
  for (const key of ["Ada@example.org", principal, reference])
    expect(await cluster.api.endUsers.find.mutate({ key })).toMatchObject([
      { principal, sanctions: [{ step: "blocked" }] },
    ]);
  expect((await callWith(token)).status).toBe(403);
  const { stdout } = await cluster.command(["end-user", "show", ADA.email]);
  execFileSync("sh", ["-c", /lift it with: (.*)/.exec(stdout)?.[1] ?? "false"], { cwd: projectRoot });
  expect((await callWith(token)).status).toBe(201);
});

check("in the console, she is logged out while blocked and then unblocked", async () => {
  const { principal, token } = await ada();
  await cluster.api.blocks.block.mutate({ host: principal, reason: "stolen phone" });
  await inBrowser(async (page) => {
    await logIn(page, cluster.access);
    await page.getByRole("searchbox").fill(ADA.email);
    await page.keyboard.press("Enter");
    await page.getByText("All of their requests are refused.").waitFor();
    await expectAccessible(page, "a blocked end user");
    for (const [name, result] of [
      ["Log out everywhere…", "Logged out on all devices."],
      ["Unblock…", "No sanctions"],
    ] as const) {
      await page.getByRole("button", { name }).click();
      await page.getByLabel("Reason").fill("ticket 4711");
      await page.getByRole("dialog").locator("[type=submit]").click();
      await page.getByText(result).waitFor();
    }
  });
  expect((await callWith(token)).status).toBe(401);
  expect((await callWith(JSON.parse((await post("/login", ADA)).text).token)).status).toBe(201);
  const audit = JSON.stringify(await cluster.redoubt("audit", "list", "--since", "1h"));
  expect(audit).toContain(`Look up ${principal} by email`);
  expect(audit).not.toContain(ADA.email);
});
