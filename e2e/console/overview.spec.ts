import { Load } from "../load/bank.ts";
import { openLive, waitUntilLive } from "../support/log-in.ts";
import { expect, test } from "../support/test.ts";

const groups = {
  "traffic-regulator": "Traffic regulator",
  "execution-server": "Execution servers",
  "state-replica": "State replicas",
  "state-master": "State masters",
  "acceptance-test-server": "Acceptance test servers",
  "configuration-manager": "Configuration manager",
} as const;

const requestsPerSecond = 10;

test("the overview matches `redoubt status`, updates live, and shows when it is stale", async ({
  page,
  context,
  cluster,
}) => {
  await openLive(page, "/");
  const whole = page.getByText("Every group tolerates the faults it is designed for.");
  await expect(whole).toBeVisible();
  const state = await cluster.redoubt("status");
  const topology = page.getByRole("region", { name: "Topology" });
  for (const [component, title] of Object.entries(groups)) {
    const { live, wanted, faultsToleratedNow, faultsToleratedByDesign } = state.degrees[component];
    await expect(topology.getByRole("heading", { name: title, exact: true })).toBeVisible();
    const row = page.getByRole("table", { name: "Fault tolerance" }).getByRole("row", { name: title });
    await expect(row).toContainText(`${live}/${wanted}`);
    await expect(row).toContainText(`${faultsToleratedNow} / ${faultsToleratedByDesign}`);
  }
  for (const { name, pid, hosts = [] } of await cluster.servers()) {
    const shown = topology.getByRole("listitem", { name: new RegExp(`^${name} on node-\\d, up, .*process ${pid}$`) });
    await expect(shown, name).toHaveCount(1 + hosts.length);
  }
  await expect(page.getByRole("table", { name: "Nodes" }).getByRole("row")).toHaveCount(1 + state.nodes.length);

  const load = new Load(cluster.caller, { first: 100, last: 200, ratePerSecond: requestsPerSecond });
  const figure = (title: string) => page.locator("dl > div").filter({ has: page.getByText(title, { exact: true }) });
  await expect(figure("Requests per second")).toContainText(/[1-9][\d,]* requests/);
  await expect(figure("Reply latency, p99")).toContainText(/p50 \d/);
  await expect(topology.getByText("dispatched").locator("..")).toContainText(/[1-9]\d*\.\d\/s/);
  await expect(topology.getByText(/^[\d.,]*[1-9][\d.,]*\/s$/), "all seven edges show traffic").toHaveCount(7);
  await expect(topology.getByText("–", { exact: true })).toHaveCount(0);
  const operations = page.getByRole("table", { name: "Operations" });
  await expect(operations.getByRole("row", { name: /^transfer [1-9].* \d[\d.]* m?s$/ })).toBeVisible();
  // The cursor of one chart shows the values of that moment in all four, and stays while new data arrives.
  await figure("Unsafe inputs").locator(".u-over").hover();
  await expect(page.locator("[data-values]:visible")).toHaveText([/all requests/, /5xx/, /p99/, /quarantined/]);
  await load.finish();
  await page.waitForResponse(/trafficHistory/);
  await expect(page.locator("[data-values]:visible")).toHaveCount(4);
  // Both receive the regulator's counters once a second, but not at the same moment.
  await expect(async () => {
    const verified = Number((await cluster.status()).clientReplies).toLocaleString("en-GB");
    await expect(topology).toContainText(`L2 replies to clients${verified}`, { timeout: 2_000 });
  }).toPass({ timeout: 60_000 });

  await context.setOffline(true);
  await expect(page.getByText("This data is stale: the manager is not responding.")).toBeVisible();
  const tolerance = page.getByRole("table", { name: "Fault tolerance" });
  await expect(tolerance.getByText("stale")).toHaveCount(Object.keys(groups).length);
  await expect(page.getByRole("table", { name: "Nodes" }).getByText(/^up\b/)).toHaveCount(0);

  await context.setOffline(false);
  await expect(whole).toBeVisible();
  await waitUntilLive(page);
});
