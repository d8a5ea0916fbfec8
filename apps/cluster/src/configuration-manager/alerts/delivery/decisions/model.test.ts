/**
 * Interleaves incidents, delays, silences, maintenance and edits of subscriptions at random, over the real queue, outbox and database,
 * and compares the messages after each step with those of a model that has no queue: it only looks at the present.
 */
import type { AlertTopic } from "@redoubt/shared";
import * as fc from "fast-check";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { openHttpReceiver } from "../../../../../../../tooling/test/http-receiver.ts";
import type { AlertContent } from "../alert-deliverer.ts";
import { ada, useAlerts } from "../alerts.test-support.ts";

const SEEDS = [1, 2, 3];
const STEPS = 60;
const MINUTE_MS = 60_000;
/** Time passes in tens of minutes, and by a second for each other step. So nothing that lasts 5 or 15 minutes ends during such a step. */
const JUMP_MS = 10 * MINUTE_MS;
const NODES = ["node-1", "node-2", "node-3"];
const [WARNING, CRITICAL] = [0, 1];
const severityOf = (level: number) => (level === CRITICAL ? "critical" : "warning");

interface Finding {
  /** The node that is down, or the attacker. */
  readonly subject: string;
  readonly level: number;
  sinceMs: number | undefined;
}

interface Incident {
  readonly id: string;
  /** The node, or the input that its attackers share. */
  readonly name: string;
  readonly topic: AlertTopic;
  readonly findings: Finding[];
  state: "open" | "recovered" | "over";
  isAcknowledged: boolean;
}

interface Filter {
  level: number;
  afterMinutes: number;
  topics: AlertTopic[];
}

interface Reader extends Filter {
  readonly id: string;
  readonly name: string;
  readonly heard: Set<Finding>;
  pausedUntilMs: number;
}

/** A silence, or the maintenance of a node. */
interface Mute {
  readonly subject: string | null;
  readonly untilMs: number;
  readonly end: () => Promise<void>;
}

class Model {
  incidents: Incident[] = [];
  readers: Reader[] = [];
  mutes: Mute[] = [];

  /** The messages that are due now. */
  due(): string[] {
    const now = Date.now();
    this.mutes = this.mutes.filter(({ untilMs }) => untilMs > now);
    const messages = this.incidents.flatMap((incident) => {
      const isMuted = (name: string) => this.mutes.some(({ subject }) => subject === null || subject === name);
      const audible = incident.state === "open" ? incident.findings.filter(({ subject }) => !isMuted(subject)) : [];
      const isAnnounced = audible.some(({ sinceMs }) => sinceMs === undefined);
      for (const finding of audible) finding.sinceMs ??= now;
      return this.readers
        .filter(
          ({ topics, pausedUntilMs }) =>
            pausedUntilMs <= now && (topics.length === 0 || topics.includes(incident.topic)),
        )
        .flatMap((reader) => messageTo(reader, incident, audible, isAnnounced));
    });
    this.incidents = this.incidents.filter(({ state }) => state !== "over");
    return messages.sort();
  }
}

const highest = (findings: readonly Finding[]): number => Math.max(-1, ...findings.map(({ level }) => level));

function messageTo(reader: Reader, incident: Incident, audible: readonly Finding[], isAnnounced: boolean): string[] {
  const heard = highest(incident.findings.filter((finding) => reader.heard.has(finding)));
  if (incident.state === "over") return heard >= reader.level ? [`${reader.name} ${incident.name}: over`] : [];
  const news = audible.filter((finding) => !reader.heard.has(finding));
  const wanted = news.filter(({ level }) => Math.max(level, heard) >= reader.level);
  const isDue = wanted.some(({ sinceMs = 0 }) => sinceMs + reader.afterMinutes * MINUTE_MS <= Date.now());
  if (!isDue || (incident.isAcknowledged && !(isAnnounced && reader.afterMinutes === 0))) return [];
  for (const finding of news) reader.heard.add(finding);
  const lead = news.find(({ level }) => level === highest(news))?.subject;
  const severity = severityOf(Math.max(heard, highest(news)));
  return [`${reader.name} ${incident.name}: ${heard < 0 ? "opened" : "worse"}, ${severity}, about ${lead}`];
}

const world = useAlerts();
afterEach(() => void vi.useRealTimers());
const pick = <Item>(items: readonly Item[], index: number): Item | undefined => items[index % items.length];
let serial = 0;

const choices = fc.record({
  index: fc.nat(59),
  level: fc.constantFrom(WARNING, CRITICAL),
  minutes: fc.constantFrom(5, 15),
  filter: fc.record<Filter>({
    level: fc.constantFrom(WARNING, WARNING, CRITICAL),
    afterMinutes: fc.constantFrom(0, 5, 15),
    topics: fc.constantFrom<AlertTopic[]>([], [], ["attacks"], ["availability"]),
  }),
});
type Choices = (typeof choices extends fc.Arbitrary<infer Value> ? Value : never) & { readonly url: string };
/** Acts on both the alerts and the model. Says what it did, or undefined if there was nothing to act on. */
type Action = (model: Model, choices: Choices) => Promise<string | undefined>;

const nodeIs = (node: string, to: "up" | "down", level = WARNING) =>
  world.manager.feed.record({
    kind: "node.state",
    severity: severityOf(level),
    node,
    from: to === "up" ? "down" : "up",
    to,
    cause: "test",
  });
const requestOf = (attacker: string): string => attacker.slice("bot-".length).padStart(64, "0");

async function edit(reader: Reader, filter: Filter): Promise<string> {
  Object.assign(reader, filter);
  await world.alerts.update(reader.id, { ...filter, kinds: [], minimumSeverity: severityOf(filter.level) });
  return `${reader.name} wants ${JSON.stringify(filter)}`;
}

async function resolve(incident: Incident): Promise<string> {
  incident.state = incident.topic === "attacks" ? "over" : "recovered";
  const decision = {
    kind: "quarantine.changed",
    severity: "notice",
    from: "new",
    to: "confirmed",
    by: ada.name,
  } as const;
  const decisions = incident.findings.map(({ subject }) => ({ ...decision, requestId: requestOf(subject) }));
  await (incident.topic === "attacks" ? world.manager.feed.record(...decisions) : nodeIs(incident.name, "up"));
  return `${incident.name} is resolved`;
}

const ACTIONS = {
  async fail({ incidents }, { index, level }) {
    const name = pick(NODES, index) ?? "";
    const known = incidents.find((incident) => incident.name === name);
    const [event] = await nodeIs(name, "down", known?.findings[0]?.level ?? level);
    const findings = [{ subject: name, level, sinceMs: undefined }];
    if (known) known.state = "open";
    else
      incidents.push({
        id: `${event?.number}`,
        name,
        topic: "availability",
        findings,
        state: "open",
        isAcknowledged: false,
      });
    return `${name} is down`;
  },
  async attack({ incidents }, { index, level }) {
    const [name, client] = [`input-${index % 2}`, `bot-${++serial}`];
    const request = { requestId: requestOf(client), operation: "transfer", title: "Transfer", client, host: client };
    const failure = { reason: "acceptance-test", check: "conserves", payloadKey: `${index % 2}`.repeat(64) } as const;
    const [event] = await world.manager.feed.record({
      kind: "quarantine.added",
      severity: severityOf(level),
      ...request,
      ...failure,
    });
    if (!incidents.some((incident) => incident.name === name))
      incidents.push({
        id: `${event?.number}`,
        name,
        topic: "attacks",
        findings: [],
        state: "open",
        isAcknowledged: false,
      });
    incidents.find((incident) => incident.name === name)?.findings.push({ subject: client, level, sinceMs: undefined });
    return `${client} attacks with ${name} (${severityOf(level)})`;
  },
  async resolve({ incidents }, { index }) {
    const incident = pick(incidents, index);
    return incident?.state === "open" ? resolve(incident) : undefined;
  },
  async acknowledge({ incidents }, { index }) {
    const incident = pick(incidents, index);
    if (incident?.state !== "open") return undefined;
    incident.isAcknowledged = true;
    await world.database.answering((store) => store.incidentGroups.acknowledge(incident.id, ada.name, new Date()));
    return `${incident.name} is acknowledged`;
  },
  async silence({ incidents, mutes }, { index, minutes }) {
    const about =
      pick([null, ...incidents.flatMap(({ findings }) => findings.map(({ subject }) => subject))], index) ?? null;
    const { silenceId, until } = await world.alerts.silences.add(
      { about, reason: "test", forMs: minutes * MINUTE_MS },
      ada,
    );
    mutes.push({ subject: about, untilMs: Date.parse(until), end: () => world.alerts.endSilence(silenceId, ada) });
    return `${about ?? "everything"} is silenced for ${minutes} min`;
  },
  async maintain({ mutes }, { index, minutes }) {
    const [node, until] = [pick(NODES, index) ?? "", new Date(Date.now() + minutes * MINUTE_MS)];
    const { windowId } = await world.alerts.maintenance.add({ node, since: null, until, reason: "test" }, ada);
    mutes.push({ subject: node, untilMs: until.getTime(), end: () => world.alerts.endMaintenance(windowId, ada) });
    return `${node} is in maintenance for ${minutes} min`;
  },
  async unmute({ mutes }, { index }) {
    const [mute] = mutes.splice(index % mutes.length, 1);
    await mute?.end();
    return mute && `${mute.subject ?? "everything"} is audible again`;
  },
  async subscribe({ readers }, { filter, url }) {
    const name = `reader-${++serial}`;
    const id = await world.insert("webhook", `${url}/${name}`);
    const reader = { id, name, heard: new Set<Finding>(), pausedUntilMs: 0, ...filter };
    readers.push(reader);
    return `new: ${await edit(reader, filter)}`;
  },
  async edit({ readers }, { index, filter }) {
    const reader = pick(readers, index);
    return reader && edit(reader, filter);
  },
  async pause({ readers }, { index, level, minutes }) {
    const reader = pick(readers, index);
    if (reader === undefined) return undefined;
    const isPaused = reader.pausedUntilMs > Date.now();
    const until = level === CRITICAL ? null : new Date(Date.now() + minutes * MINUTE_MS);
    reader.pausedUntilMs = isPaused ? 0 : (until?.getTime() ?? Number.POSITIVE_INFINITY);
    await (isPaused ? world.alerts.resume(reader.id) : world.alerts.pause(reader.id, until));
    return `${reader.name} is ${isPaused ? "resumed" : `paused ${until ? `for ${minutes} min` : "until resumed"}`}`;
  },
  async remove({ readers }, { index }) {
    const [reader] = readers.length > 2 ? readers.splice(index % readers.length, 1) : [];
    if (reader) await world.alerts.remove(reader.id);
    return reader && `${reader.name} is removed`;
  },
  async restart() {
    await world.start();
    return "the manager restarts";
  },
  async wait({ incidents }) {
    for (const incident of incidents) if (incident.state === "recovered") incident.state = "over";
    await world.pass(JUMP_MS);
    return "10 min pass";
  },
} satisfies Record<string, Action>;

const kinds = [
  ...Object.keys(ACTIONS),
  "wait",
  "wait",
  "wait",
  "fail",
  "attack",
  "edit",
  "silence",
] as (keyof typeof ACTIONS)[];

test.each(SEEDS)("every message is the model's, with seed %i", { timeout: 180_000 }, async (seed) => {
  // The polls run only when a step asks for them.
  vi.useFakeTimers({ toFake: ["Date", "setInterval", "clearInterval"], now: Date.now() + seed * 1_000 * JUMP_MS });
  await world.start();
  const [model, received, story] = [new Model(), [] as { path: string; body: string }[], [] as string[]];
  const receiver = await openHttpReceiver((request) => received.push(request) && 200);
  onTestFinished(() => receiver.close());
  let count = 0;

  async function compare(): Promise<void> {
    const names = new Map(model.incidents.map(({ id, name }) => [id, name]));
    const messages = received.splice(0).map(({ path, body }) => {
      const { id = "", stage, severity, title = "" } = (JSON.parse(body) as AlertContent).incident ?? {};
      const what = stage === "over" ? stage : `${stage}, ${severity}, about ${/(node|bot)-\d+/.exec(title)?.[0]}`;
      return `${path.slice(1)} ${names.get(id)}: ${what}`;
    });
    expect(messages.sort(), `after:\n${story.join("\n")}\n`).toEqual(model.due());
    story.push(...messages.map((message) => `    → ${message}`));
    count += messages.length;
  }

  async function run(action: Promise<string | undefined>): Promise<void> {
    const said = await action;
    if (said === undefined) return;
    story.push(said);
    // The first message about a finding waits half a second.
    await world.pass(1_000);
    await compare();
  }

  const steps = await fc.sample(fc.noBias(fc.tuple(fc.constantFrom(...kinds), choices)), { seed, numRuns: STEPS });
  for (const [index, [kind, chosen]] of steps.entries())
    await run((ACTIONS[index < 3 ? "subscribe" : kind] as Action)(model, { ...chosen, url: receiver.url }));
  for (const incident of model.incidents) if (incident.state === "open") await run(resolve(incident));
  await run(ACTIONS.wait(model));
  expect(count, "messages compared").toBeGreaterThan(10);
});
