/** `redoubt alert subscription`: who receives alerts. This folder has the commands for everything on the console's Alerts pages. */
import { setTimeout } from "node:timers/promises";
import { type AlertTopic, alertTopics, type FeedEventKind, type FeedSeverity, feedSeverities } from "@redoubt/shared";
import { Argument, type Command, InvalidArgumentError, Option } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { readSecret, refuseCredentials } from "../../arguments/input-files.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson, printTable } from "../../output.ts";
import { type CommonOptions, duration, wholeNumber, withCommonOptions } from "../shared-options.ts";

type Subscriptions = Administration["subscriptions"];
type Subscription = Awaited<ReturnType<Subscriptions["add"]["mutate"]>>;
type Delivery = Awaited<ReturnType<Subscriptions["testSend"]["mutate"]>>;
type Channel = Subscription["channel"];

/** Whether the channel's address always contains a token. */
const IS_SECRET: Readonly<Record<Channel, boolean>> = {
  email: false,
  xmpp: false,
  sms: false,
  webhook: false,
  alertmanager: false,
  slack: true,
  mattermost: true,
  teams: true,
  discord: true,
  telegram: true,
  matrix: true,
};
const MINUTE_MS = 60_000;
const TEST_LIMIT_MS = 90_000;
const POLL_MS = 300;
const DELIVERIES_SEARCHED = 100;

interface SubscriptionOptions extends CommonOptions {
  readonly addressFile?: string;
  readonly severity?: FeedSeverity;
  readonly after?: number;
  readonly events?: FeedEventKind[];
  readonly topics?: AlertTopic[];
  readonly repeat?: number;
}

function minutes(text: string): number {
  const count = /^0[smhd]?$/.test(text) ? 0 : duration(text) / MINUTE_MS;
  if (Number.isInteger(count)) return count;
  throw new InvalidArgumentError("expected whole minutes, such as 15m or 2h");
}

/** The manager checks the names. */
const eventKinds = (text: string): FeedEventKind[] =>
  text === "none" ? [] : text.split(",").map((kind) => kind.trim() as FeedEventKind);

function topicList(text: string): AlertTopic[] {
  const names = text === "all" ? [] : text.split(",").map((name) => name.trim());
  const known = alertTopics.filter((topic) => names.includes(topic));
  if (known.length === new Set(names).size) return known;
  throw new InvalidArgumentError(`expected "all", or some of ${alertTopics.join(",")}`);
}

const withSettings = (command: Command, environment = ""): Command =>
  withCommonOptions(
    command
      .argument("[address]", "e-mail or XMPP address, telephone number, or a URL that contains no secret")
      .option("--address-file <file>", `file with the address, or - for standard input${environment}`)
      .addOption(new Option("--severity <level>", "minimum severity (at first: warning)").choices(feedSeverities))
      .option("--topics <topics>", `only incidents of some of ${alertTopics.join(",")} (at first: all)`, topicList)
      .option(
        "--repeat <duration>",
        "how often to repeat an unacknowledged critical incident; 0 for never (at first: 1h, and 0 for webhooks and Alertmanager)",
        minutes,
      )
      .option(
        "--after <duration>",
        "only incidents that nobody has acknowledged after this time; 0 for no delay",
        minutes,
      )
      .option(
        "--events <kinds>",
        'send these events instead of incidents, such as host.blocked,quarantine.added; "none" for incidents',
        eventKinds,
      ),
  );

export function registerSubscription(parent: Command): void {
  const group = parent.command("subscription").description("subscribe to alerts, and check their delivery");
  const command = (usage: string, description: string): Command => group.command(usage).description(description);
  withCommonOptions(command("list", "list subscriptions; administrators see everybody's")).action(list);
  withSettings(
    command("add", "subscribe an address, and send it a verification code").addArgument(
      new Argument("<channel>").choices(Object.keys(IS_SECRET)),
    ),
    " (environment: REDOUBT_ALERT_ADDRESS)",
  ).action(add);
  withCommonOptions(command("verify <id> <code>", "activate a subscription with the code that it received")).action(
    async (subscriptionId: string, code: string, options: CommonOptions) =>
      show(await administer(options.data, (api) => api.subscriptions.verify.mutate({ subscriptionId, code })), options),
  );
  withCommonOptions(command("resend-code <id>", "send a new verification code; earlier ones stop working")).action(
    async (subscriptionId: string, options: CommonOptions) =>
      show(await administer(options.data, (api) => api.subscriptions.resendCode.mutate({ subscriptionId })), options),
  );
  withCommonOptions(command("hand-over <id> <email>", "make another user the owner; the address stays")).action(
    async (id: string, to: string, options: CommonOptions) => {
      const order = { to, subscriptionIds: [id] };
      for (const each of await administer(options.data, (api) => api.subscriptions.handOver.mutate(order)))
        show(each, options);
    },
  );
  withSettings(command("edit <id>", "change a subscription; a new address gets a new ID and must be verified")).action(
    update,
  );
  withCommonOptions(command("pause <id>", "send no alerts for a while, or until it is resumed"))
    .option("--for <duration>", "resume after this time, such as 8h or 14d", duration)
    .addOption(new Option("--until <time>", "resume at this time, such as 2026-01-31T22:00:00Z").conflicts("for"))
    .action(async (subscriptionId: string, options: CommonOptions & { for?: number; until?: string }) => {
      const until = options.for === undefined ? options.until : new Date(Date.now() + options.for).toISOString();
      show(await administer(options.data, (api) => api.subscriptions.pause.mutate({ subscriptionId, until })), options);
    });
  withCommonOptions(command("resume <id>", "end a pause; open incidents that it has missed are sent")).action(
    async (subscriptionId: string, options: CommonOptions) =>
      show(await administer(options.data, (api) => api.subscriptions.resume.mutate({ subscriptionId })), options),
  );
  withCommonOptions(command("test <id>", "send a test alert; exits with 1 unless it is accepted")).action(test);
  withCommonOptions(command("remove <id>", "delete a subscription")).action(remove);
  withCommonOptions(
    command("deliveries", "list recent messages with their last response, newest first").option(
      "--limit <n>",
      "maximum number of messages",
      wholeNumber(1),
      50,
    ),
  ).action(deliveries);
}

function stateOf({ isOwnerDisabled, pause, state, flaggedBecause }: Subscription): string {
  if (isOwnerDisabled) return "paused: its owner is disabled";
  if (pause) return `paused until ${pause.until ?? "it is resumed"}`;
  return state === "flagged" ? `failing: ${flaggedBecause}` : state;
}

function printSubscriptions(all: readonly Subscription[]): void {
  printTable(
    ["id", "owner", "channel", "address", "severity", "after", "repeat", "receives", "state"],
    all.map((each) => [
      each.subscriptionId,
      each.owner,
      each.channel,
      each.address,
      each.minimumSeverity,
      each.afterMinutes === 0 ? "–" : `${each.afterMinutes} min`,
      each.repeatMinutes ? `${each.repeatMinutes} min` : "–",
      each.kinds.join(", ") || each.topics.join(", ") || "incidents",
      stateOf(each),
    ]),
  );
}

function show(subscription: Subscription, { json }: CommonOptions): void {
  if (json) printJson(subscription);
  else printSubscriptions([subscription]);
  if (subscription.verifiedAt === null)
    note(`when the code arrives, run: redoubt alert subscription verify ${subscription.subscriptionId} CODE`);
}

async function list({ data, json }: CommonOptions): Promise<void> {
  const all = await administer(data, ({ subscriptions }) => subscriptions.list.query());
  if (json) printJson(all);
  else printSubscriptions(all);
}

function checkArgument(channel: Channel, address: string, { addressFile }: SubscriptionOptions): string {
  if (addressFile !== undefined) throw new CommandFailure("specify either an address or --address-file", 2);
  if (IS_SECRET[channel])
    throw new CommandFailure(`a ${channel} URL is a secret; pass it with --address-file, not as an argument`, 2);
  refuseCredentials(address, "--address-file");
  return address;
}

async function add(channel: Channel, argument: string | undefined, options: SubscriptionOptions): Promise<void> {
  const { addressFile, severity = "warning", events = [], after = 0, topics, repeat } = options;
  const address =
    argument === undefined
      ? readSecret("--address-file", addressFile, "REDOUBT_ALERT_ADDRESS")?.trim()
      : checkArgument(channel, argument, options);
  if (address === undefined) throw new CommandFailure("specify an address, --address-file or REDOUBT_ALERT_ADDRESS", 2);
  const request = {
    channel,
    address,
    minimumSeverity: severity,
    kinds: events,
    afterMinutes: after,
    topics,
    repeatMinutes: repeat,
  };
  show(await administer(options.data, ({ subscriptions }) => subscriptions.add.mutate(request)), options);
}

async function find(subscriptions: Subscriptions, id: string): Promise<Subscription> {
  const found = (await subscriptions.list.query()).find(({ subscriptionId }) => subscriptionId === id);
  if (found) return found;
  throw new CommandFailure(`there is no subscription ${id}; see redoubt alert subscription list`);
}

async function update(id: string, argument: string | undefined, options: SubscriptionOptions): Promise<void> {
  const { addressFile, severity, events, after, topics, repeat } = options;
  if ([argument, addressFile, severity, events, after, topics, repeat].every((value) => value === undefined))
    throw new CommandFailure(
      "specify an address, --address-file, --severity, --topics, --repeat, --after or --events",
      2,
    );
  const updated = await administer(options.data, async ({ subscriptions }) => {
    const { channel } = await find(subscriptions, id);
    const address =
      argument === undefined ? readSecret("--address-file", addressFile) : checkArgument(channel, argument, options);
    const filter = { minimumSeverity: severity, kinds: events, afterMinutes: after, topics, repeatMinutes: repeat };
    return subscriptions.update.mutate({ subscriptionId: id, address, ...filter });
  });
  show(updated, options);
}

async function remove(id: string, { data, json }: CommonOptions): Promise<void> {
  const removed = await administer(data, async ({ subscriptions }) => {
    const found = await find(subscriptions, id);
    await subscriptions.remove.mutate({ subscriptionId: id });
    return found;
  });
  if (json) printJson(removed);
  else print(`removed the subscription of ${removed.address}`);
}

async function test(subscriptionId: string, { data, json }: CommonOptions): Promise<void> {
  const delivery = await administer(data, async ({ subscriptions }) => {
    let latest: Delivery = await subscriptions.testSend.mutate({ subscriptionId });
    const { deliveryId } = latest;
    for (const limit = performance.now() + TEST_LIMIT_MS; latest.state === "queued" && performance.now() < limit;) {
      await setTimeout(POLL_MS);
      const recent = await subscriptions.deliveries.query({ limit: DELIVERIES_SEARCHED });
      latest = recent.find((each) => each.deliveryId === deliveryId) ?? latest;
    }
    return latest;
  });
  const { state, address, attempts } = delivery;
  const reply = attempts.at(-1)?.reply ?? `no response within ${TEST_LIMIT_MS / 1_000} s`;
  if (json) printJson(delivery);
  if (state !== "sent")
    throw new CommandFailure(`the test alert to ${address} ${state === "failed" ? "failed" : "is delayed"}: ${reply}`);
  if (!json) print(`the test alert to ${address} was accepted: ${reply}`);
}

async function deliveries({ data, json, limit }: CommonOptions & { readonly limit: number }): Promise<void> {
  const recent = await administer(data, ({ subscriptions }) => subscriptions.deliveries.query({ limit }));
  if (json) return printJson(recent);
  printTable(
    ["queued", "address", "subject", "state", "attempts", "last response"],
    recent.map(({ queuedAt, address, subject, state, attempts }) => [
      ...[queuedAt, address, subject, state],
      ...[attempts.length, attempts.at(-1)?.reply ?? "–"],
    ]),
  );
}
