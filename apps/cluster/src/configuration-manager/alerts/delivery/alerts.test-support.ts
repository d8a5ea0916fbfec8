/** The alerts over a real database, for the tests of one file. Every test starts without subscriptions. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import type { ClaimedDelivery, NewDelivery } from "@redoubt/database";
import type { IncidentGroup } from "@redoubt/protocol";
import { SMTPServer } from "smtp-server";
import { afterAll, afterEach, beforeAll, onTestFinished, vi } from "vitest";
import { waitUntil } from "../../../adapters/testing/wait.ts";
import type { Actor } from "../../api/actor.ts";
import { Incidents } from "../../incidents/records/incidents.ts";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { CURSOR } from "./alert-queue.ts";
import { Alerts } from "./alerts.ts";
import type { AlertChannel } from "./types.ts";

export const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };

/** Of the subscriptions that exist, newest first. */
export async function deliveriesIn({ database }: TestDatabase): Promise<ClaimedDelivery[]> {
  const rows = await database.answering(({ outbox }) => outbox.list({ owner: null, limit: 500 }));
  return rows.filter(({ subscription }) => subscription.removedAt === null);
}

/** So that the next test's subscribers do not hear of them. */
export const acknowledgeAll = ({ database }: TestDatabase): Promise<void> =>
  database.answering(async ({ incidentGroups }) => {
    for (const { id } of await incidentGroups.open())
      await incidentGroups.acknowledge(String(id), ada.name, new Date());
  });

class World {
  manager!: TestDatabase;
  incidents!: Incidents;
  alerts!: Alerts;
  #attacks = 0;

  get database(): TestDatabase["database"] {
    return this.manager.database;
  }

  /** As a new manager does. */
  async start(): Promise<void> {
    const { database, feed, folder } = this.manager;
    await this.alerts?.close();
    this.incidents = new Incidents(database, feed, quietLog);
    this.alerts = new Alerts({
      database,
      feed,
      incidents: this.incidents,
      log: quietLog,
      clusterName: "test",
      console: { url: "https://console.example.org" },
      secretsFolder: folder,
      webhookKey: "a key of the cluster",
      nodes: ["node-1", "node-2", "node-3"],
      lostWithout: () => null,
    });
    await this.alerts.open(await database.readOpening());
  }

  /** A verified subscription to warnings, as an earlier release stored it. */
  async insert(channel: AlertChannel, address: string, owner = ada.name): Promise<string> {
    const [id, verificationCodeHash, createdAt] = [randomUUID(), "0".repeat(64), new Date()];
    const row = { id, owner, channel, address, events: [], minimumSeverity: "warning" } as const;
    await this.database.answering(async ({ subscriptions }) => {
      await subscriptions.add({ ...row, verificationCodeHash, createdAt });
      await subscriptions.verify(id, verificationCodeHash, createdAt);
    });
    return id;
  }

  async enqueue(deliveries: readonly NewDelivery[]): Promise<void> {
    await this.database.answering(({ outbox }) => outbox.enqueue(deliveries));
    await this.alerts.retryNow("email");
  }

  /** Ends the wait of every queued message. */
  async makeAllDue(): Promise<void> {
    const [now, never] = [new Date(), new Date(8e12)];
    await this.database.answering(async ({ outbox }) => {
      for (const { id } of await outbox.claim("test", 500, never, never)) await outbox.postpone(id, "test", now);
    });
    await this.alerts.retryNow("email");
  }

  /** Newest first. */
  rows(): Promise<ClaimedDelivery[]> {
    return deliveriesIn(this.manager);
  }

  /** Resolves when everything that is due has been queued, decided and sent. */
  async settle(): Promise<void> {
    const { database, feed } = this.manager;
    const isGrouped = async (): Promise<boolean> => {
      const { latest } = feed;
      if (Number(await database.answering(({ settings }) => settings.get(CURSOR))) < latest) return false;
      const rows = await database.answering(({ incidentGroups }) => incidentGroups.unfinished());
      const groups = rows.map(({ state }) => state as unknown as IncidentGroup);
      return groups.every(({ tellAtMs, overAtMs }) => Math.min(tellAtMs ?? overAtMs, overAtMs) > Date.now());
    };
    const isSent = async (): Promise<boolean> => {
      const due = await database.answering(({ outbox }) => outbox.nextDue());
      return (
        (due === null || due.getTime() > Date.now()) && !(await this.rows()).some(({ state }) => state === "sending")
      );
    };
    await waitUntil(isGrouped, "the incidents");
    await this.alerts.followUps.poll(Date.now());
    await this.alerts.retryNow("email");
    await waitUntil(isSent, "the outbox");
  }

  /** With a fake `Date`. */
  async pass(ms: number): Promise<void> {
    vi.setSystemTime(Date.now() + ms);
    // Any event makes the queue look at the time.
    await this.manager.feed.record({
      kind: "host.unblocked",
      severity: "info",
      host: "192.0.2.1",
      client: null,
      by: "test",
    });
    await this.settle();
  }

  /** Opens a critical incident; returns the function that resolves it. */
  async attack(client = `mallory-${this.#attacks}`): Promise<() => Promise<unknown>> {
    const { feed } = this.manager;
    const requestId = String(++this.#attacks).padStart(64, "0");
    const request = { requestId, operation: "transfer", title: "Transfer", client, host: "198.51.100.7" };
    const failure = { reason: "acceptance-test", check: "conserves" } as const;
    await feed.record({ kind: "quarantine.added", severity: "critical", ...request, ...failure });
    const decision = { requestId, from: "new", to: "confirmed", by: ada.name } as const;
    return () => feed.record({ kind: "quarantine.changed", severity: "notice", ...decision });
  }

  /** Makes it the alerts' mail server. `accept` may delay or refuse a mail. */
  async openMailServer(accept: () => Promise<void> = async () => undefined) {
    const seen = { mails: [] as string[], connections: 0, password: "secret" };
    const server = new SMTPServer({
      allowInsecureAuth: true,
      disableReverseLookup: true,
      disabledCommands: ["STARTTLS"],
      closeTimeout: 1,
      onConnect: (_session, done) => done(void seen.connections++),
      onAuth: ({ password }, _session, done) =>
        password === seen.password ? done(null, { user: "redoubt" }) : done(new Error("wrong password")),
      async onData(stream, _session, done) {
        const mail = Buffer.concat(await stream.toArray()).toString();
        accept().then(() => done(void seen.mails.push(mail)), done);
      },
    });
    await once(server.on("error", () => undefined).listen(0, "127.0.0.1"), "listening");
    onTestFinished(async () => {
      await this.alerts.senders.mail.set(null);
      await new Promise<void>((resolve) => server.close(resolve));
    });
    const { port } = server.server.address() as AddressInfo;
    const account = { from: "alerts@example.org", user: "redoubt", password: seen.password, authorityPem: null };
    await this.alerts.senders.mail.set({ host: "127.0.0.1", port, security: "none", ...account });
    return seen;
  }
}

export function useAlerts(): World {
  const world = new World();
  beforeAll(async () => {
    world.manager = await startTestDatabase();
    world.manager.feed.open(await world.database.readOpening());
    await world.start();
  }, DATABASE_START_MS);
  afterEach(async () => {
    for (const { subscriptionId } of await world.alerts.list(null)) await world.alerts.remove(subscriptionId);
    await acknowledgeAll(world.manager);
  });
  afterAll(async () => {
    await world.alerts.close();
    await world.manager.stop();
  }, DATABASE_START_MS);
  return world;
}
