import { readdirSync } from "node:fs";
import { basename, dirname, join, sep } from "node:path";
import type { Page } from "@playwright/test";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { callUntilAnswered } from "../harness/http.ts";
import { attack, reworded } from "../support/attack.ts";
import { expect, expectAccessible, test } from "../support/test.ts";

interface Route {
  /** `/quarantine/[requestId]` */
  readonly path: string;
  readonly needsLogIn: boolean;
}

/** Every page that the console has, as its framework finds them; those that are opened from others, and the log-in, last. */
function allRoutes(): Route[] {
  const app = join(projectRoot, "apps/console/src/app");
  const pages = readdirSync(app, { recursive: true, encoding: "utf8" }).filter((file) => basename(file) === "page.tsx");
  const routes = pages.map((file) => {
    const folders = dirname(file).split(sep);
    const names = folders.filter((name) => name !== "." && !name.startsWith("("));
    return { path: `/${names.join("/")}`, needsLogIn: ["(console)", "manual"].includes(folders[0] ?? "") };
  });
  const rank = ({ path, needsLogIn }: Route): number => (needsLogIn ? 0 : 2) + (path.includes("[") ? 1 : 0);
  return routes.sort((a, b) => rank(a) - rank(b));
}

/** Fifty rows alike take axe-core a long time; these show what else there is. */
const QUICK: Readonly<Record<string, string>> = {
  "/requests": "?log=L3",
  "/state": "?show=versions&server=execution-server-99",
};
const auditTimeoutMs = 480_000;
const desk = { width: 1440, height: 900 };
const telephone = { width: 390, height: 844 };

async function linksOf(page: Page): Promise<string[]> {
  const links = await page.getByRole("link").evaluateAll((all) => all.map((link) => link.getAttribute("href") ?? ""));
  return links.filter((link) => link.startsWith("/"));
}

/** Adds the links on the page to those by which later ones are found. */
async function auditPage(page: Page, { path, needsLogIn }: Route, links: Set<string>): Promise<void> {
  const pattern = new RegExp(`^${path.replace("[...path]", ".+").replace(/\[\w+\]/g, "[^/?#]+")}$`);
  const address = path.includes("[") ? [...links].find((link) => pattern.test(link)) : path + (QUICK[path] ?? "");
  expect(address, `a link to ${path} on some page before it`).toBeDefined();
  if (!needsLogIn) await page.context().clearCookies();
  await page.setViewportSize(desk);
  await page.goto(address ?? path);
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  const rest = path.includes("[...") ? ".*" : "[^/]*";
  expect(page.url(), `${path} is shown, not another page`).toMatch(new RegExp(`${path.split("[")[0]}${rest}$`));
  for (const link of await linksOf(page)) links.add(link);
  await expectAccessible(page, path);
  await page.setViewportSize(telephone);
  const width = () => page.evaluate(() => document.documentElement.scrollWidth);
  await expect.poll(width, `${path} does not scroll sideways`).toBe(telephone.width);
}

test("@long every page passes axe-core in light and dark mode, and fits a phone", async ({ page, cluster }) => {
  test.setTimeout(auditTimeoutMs);
  // So that there is something in quarantine, and an incident.
  await attack(cluster, { client: "axel", address: "127.9.0.41", body: reworded("axel") });
  const { text } = await attack(cluster, { client: "alex", address: "127.9.0.42", body: reworded("alex") });
  // And a decision.
  const { requestId } = JSON.parse(text);
  const links = new Set(["/state/account%2F1"]);
  await expect(async () => {
    const value = await cluster.redoubt("quarantine", "confirm", requestId);
    links.add(`/quarantine/jobs/${value.jobId}`);
  }).toPass();
  const deposit = await callUntilAnswered(cluster.caller, "deposit", { customer: 2, account: "checking", amount: 100 });
  links.add(`/requests/${deposit.headers["redoubt-request-id"]}`);
  for (const route of allRoutes()) await test.step(route.path, () => auditPage(page, route, links));
});
