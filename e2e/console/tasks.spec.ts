import type { Locator, Page } from "@playwright/test";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { attack, reworded } from "../support/attack.ts";
import { confirm } from "../support/confirm.ts";
import { openLive } from "../support/log-in.ts";
import { openMailServer, setMailServer } from "../support/mail-server.ts";
import { open } from "../support/navigation.ts";
import { expect, test } from "../support/test.ts";
import { groupOf } from "../support/topology.ts";

const CLICKS_MAX = 7;
const LIMIT_MS = 400_000;
const CHANGE_LIMIT_MS = 120_000;

/** A person with a mouse, who clicks a field before typing unless the cursor is in it. */
class Operator {
  readonly page: Page;
  readonly cluster: LocalCluster;
  clicks = 0;

  constructor(page: Page, cluster: LocalCluster) {
    this.page = page;
    this.cluster = cluster;
  }

  async click(target: Locator): Promise<void> {
    await target.click();
    this.clicks += 1;
  }

  async open(section: string, tab?: string): Promise<void> {
    await open(this.page, section, tab);
    this.clicks += tab === undefined ? 1 : 2;
    await expect(this.page.getByRole("heading", { level: 1 })).not.toHaveText("Overview");
  }

  press(name: string, within: Page | Locator = this.page): Promise<void> {
    return this.click(within.getByRole("button", { name, exact: true }));
  }

  pressInDialog(name: string): Promise<void> {
    return this.press(name, this.page.getByRole("dialog"));
  }

  async type(label: string, text: string): Promise<void> {
    await this.click(this.page.getByLabel(label, { exact: true }));
    await this.page.keyboard.press("ControlOrMeta+A");
    await this.page.keyboard.type(text);
  }

  /** Types into the field that already has the focus. */
  async typeAtOnce(label: string, text: string): Promise<void> {
    await expect(this.page.getByLabel(label, { exact: true })).toBeFocused();
    await this.page.keyboard.type(text);
  }

  /** One click opens the list, another one chooses. */
  async choose(label: string, option: string): Promise<void> {
    await this.page.getByLabel(label, { exact: true }).selectOption(option);
    this.clicks += 2;
  }

  row(table: string, text: string): Locator {
    return this.page.getByRole("table", { name: table, exact: true }).getByRole("row").filter({ hasText: text });
  }

  /** The incident about this client's attack. */
  incident(client: string): Locator {
    return this.row("Incidents", `from ${client}`).first();
  }
}

type Task = (operator: Operator) => Promise<void>;

const aboutTrouble: Readonly<Record<string, Task>> = {
  async "see why a node is unhealthy"(operator) {
    const server = "state-replica-3";
    await operator.cluster.redoubt("server", "stop", server);
    await operator.open("Cluster");
    await expect(operator.row("Nodes", "node-3")).toContainText(`${server} is down: stopped by `);
    await operator.cluster.redoubt("server", "start", server);
  },
  async "acknowledge an incident"(operator) {
    await operator.open("Incidents");
    await operator.press("Acknowledge", operator.incident("tessa"));
    await expect(operator.incident("tessa")).toContainText(operator.cluster.access.email);
  },
  async "silence a noisy alert for two hours"(operator) {
    await operator.open("Incidents");
    await operator.click(operator.incident("tessa").getByRole("link"));
    await operator.press("Silence…");
    await operator.typeAtOnce("Reason", "we know of it");
    await operator.type("Duration", "2h");
    await operator.pressInDialog("Silence");
    await expect(operator.page.getByRole("main")).toContainText("Silenced until");
  },
  async "find out why a request was quarantined, and release it"(operator) {
    await operator.open("Quarantine");
    await operator.click(operator.row("Quarantine", "tomas").getByRole("link"));
    await expect(operator.page.getByRole("region", { name: "Verdict" })).toContainText(/tomas.*failed the check/);
    await operator.type("Reason", "an exercise");
    await operator.press("Unblock sender…");
    await operator.pressInDialog("Unblock sender");
    await expect(operator.page.getByRole("region", { name: "Review" })).toContainText("Unblocked without a run");
  },
  async "confirm an attack"(operator) {
    await operator.open("Quarantine");
    await operator.click(operator.row("Quarantine", "tessa").getByRole("link"));
    await expect(operator.page.getByRole("region", { name: "Verdict" })).toContainText("tessa");
    await operator.type("Reason", "crafted metadata");
    await operator.press("Reject and block…");
    await operator.pressInDialog("Reject and block");
    await expect(operator.page.getByRole("region", { name: "Review" })).toContainText("Rejected and blocked");
  },
};

const aboutOrder: Readonly<Record<string, Task>> = {
  async "block a client and unblock it"(operator) {
    await operator.open("Quarantine", "Blocks");
    await operator.press("Block…");
    await operator.typeAtOnce("Client, address or network", "tomas");
    await operator.type("Reason", "sends far too much");
    await operator.pressInDialog("Block");
    await operator.press("Unblock client tomas");
    await operator.typeAtOnce("Reason", "has mended it");
    await operator.pressInDialog("Unblock");
    await expect(operator.row("Blocked", "tomas")).toHaveCount(0);
  },
  async "get alerts by mail"(operator) {
    const address = "theo@example.org";
    const server = await openMailServer();
    await setMailServer(operator.cluster, server.port);
    await operator.open("Alerts");
    await operator.type("E-mail address", address);
    await operator.press("Subscribe");
    await expect.poll(() => server.mails.length).toBe(1);
    const code = /The code is (\d{6})/.exec(server.mails[0] ?? "")?.[1] ?? "";
    await operator.type(`Verification code for ${address}`, code);
    await operator.press("Verify");
    await expect(operator.row("Subscriptions", address)).toContainText("active");
    await operator.page.getByRole("button", { name: `Remove ${address}` }).click();
    await confirm(operator.page);
    await expect(operator.row("Subscriptions", address)).toHaveCount(0);
    await server.close();
  },
  async "invite a colleague"(operator) {
    await operator.open("Access", "People");
    await operator.press("Invite…");
    await operator.typeAtOnce("E-mail", "tilda@example.org");
    await operator.choose("Role", "operator");
    await operator.pressInDialog("Create link");
    await operator.pressInDialog("Copy link");
    await operator.page.keyboard.press("Escape");
    await expect(operator.row("People", "tilda@example.org")).toContainText("invited until");
  },
  async "renew a server"(operator) {
    await operator.open("Cluster");
    const renewed = operator.row("Servers", "execution-server-1").locator("time").first();
    const before = (await renewed.getAttribute("datetime")) ?? "";
    await operator.press("Rejuvenate execution-server-1");
    await operator.typeAtOnce("Reason", "after a visit");
    await operator.pressInDialog("Rejuvenate");
    await expect(renewed).not.toHaveAttribute("datetime", before, { timeout: CHANGE_LIMIT_MS });
  },
  async "tolerate one more fault"(operator) {
    const servers = groupOf(operator.page, "Execution servers");
    await operator.open("Replication");
    await operator.click(servers.more);
    await operator.click(servers.apply);
    await servers.isChanged(4, CHANGE_LIMIT_MS);
  },
};

test(`@long ten operator tasks take at most ${CLICKS_MAX} clicks each, starting from the overview`, async ({
  page,
  cluster,
}) => {
  test.setTimeout(LIMIT_MS);
  for (const [client, address] of [
    ["tessa", "127.9.0.91"],
    ["tomas", "127.9.0.92"],
  ] as const)
    await attack(cluster, { client, address, body: reworded(client) });
  const clicks: Record<string, number> = {};
  for (const [name, work] of Object.entries({ ...aboutTrouble, ...aboutOrder })) {
    await test.step(name, async () => {
      await openLive(page, "/");
      const operator = new Operator(page, cluster);
      await work(operator);
      clicks[name] = operator.clicks;
      process.stdout.write(`${operator.clicks} clicks to ${name}\n`);
    });
  }
  await cluster.redoubt("degree", "apply", "execution-server", "--count", "3");
  expect(Object.keys(clicks)).toHaveLength(10);
  expect(Object.entries(clicks).filter(([, taken]) => taken === 0 || taken > CLICKS_MAX)).toEqual([]);
});
