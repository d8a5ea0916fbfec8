import { expect, test } from "../support/test.ts";

test.use({ storageState: { cookies: [], origins: [] } });

test("@quick every page requires a login; a wrong password is refused and the right one opens the overview", async ({
  page,
  cluster,
}) => {
  const { email, password } = cluster.access;
  for (const path of ["/", "/nodes", "/replication", "/quarantine", "/state/account%2F1", "/alerts", "/audit"]) {
    await page.goto(path);
    await expect(page, `${path} without log-in`).toHaveURL(/\/login(\?page=[^&]+)?$/);
  }
  const unasked = await page.request.get("/api/trpc/cluster.status");
  expect(unasked.status(), "an answer of the manager without log-in").toBe(401);
  expect(await unasked.text()).not.toContain("state-replica");

  await page.getByLabel("E-mail").fill(email);
  await page.getByLabel("Password").fill(`${password}!`);
  await page.getByRole("button", { name: "Log in" }).click();
  await expect(page.getByText("E-mail address or password is wrong.")).toBeVisible();
  await expect(page).toHaveURL("/login?page=%2Faudit");

  await page.getByLabel("Password").fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
  await expect(page.getByRole("heading", { name: "Audit", level: 1 }), "the page that was asked for").toBeVisible();
  await expect(page).toHaveURL("/audit");
  const accepted = page.getByRole("table", { name: "Audit log" }).getByRole("row", { name: /login\.accept/ });
  await expect(accepted.filter({ hasText: email }).filter({ hasText: "by password" }).first()).toBeVisible();

  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("menuitem", { name: "Log out" }).click();
  await expect(page).toHaveURL("/login");
  await page.goto("/quarantine");
  await expect(page, "after log-out").toHaveURL("/login?page=%2Fquarantine");
});

test("what is typed before the login page's scripts have loaded is kept", async ({ page, cluster }) => {
  let release = (): void => undefined;
  const typed = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route("**/*.js", (route) => typed.then(() => route.continue()));
  await page.goto("/login", { waitUntil: "commit" });
  await page.getByLabel("E-mail").fill(cluster.access.email);
  await page.getByLabel("Password").fill(cluster.access.password);
  release();
  await expect(async () => {
    await page.getByRole("button", { name: "Log in" }).click({ timeout: 1_000 }).catch(String);
    await expect(page.getByRole("heading", { name: "Overview", level: 1 })).toBeVisible({ timeout: 5_000 });
  }).toPass({ timeout: 60_000 });
});
