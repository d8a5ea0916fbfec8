/** What a new cluster still needs. Steps follow the cluster's state, so one that is undone is open again. */
import type { Alerts } from "../../alerts/delivery/alerts.ts";
import { MAILBOX_REPLY } from "../../alerts/senders/mailbox.ts";
import type { Actor } from "../../api/actor.ts";
import type { Backups } from "../../cluster/backups/backups.ts";
import type { OutsideHeartbeat } from "../monitoring/outside-heartbeat.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { type SetupStep, setupSteps } from "./types.ts";

const DELIVERIES_READ = 100;

type Name = SetupStep["name"];

export interface ChecklistParts {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly alerts: Pick<Alerts, "list" | "deliveries"> & { readonly senders: Pick<Alerts["senders"], "show"> };
  readonly monitoring: { readonly heartbeat: Pick<OutsideHeartbeat, "show"> };
  readonly backups: Pick<Backups, "summary">;
  readonly cluster: { readonly drills: boolean };
}

const settingOf = (name: Name): string => `setup.${name}`;

export class Checklist {
  readonly #parts: ChecklistParts;

  constructor(parts: ChecklistParts) {
    this.#parts = parts;
  }

  async steps(): Promise<SetupStep[]> {
    const { database, alerts, monitoring, backups, cluster } = this.#parts;
    const settings = await database.answering((store) => store.settings.all());
    const noted = (name: Name): unknown => settings.find(({ key }) => key === settingOf(name))?.value;
    const [subscriptions, { mail }] = await Promise.all([alerts.list(null), alerts.senders.show()]);
    const hasSubscriber = subscriptions.some(({ state, isPaused }) => state === "active" && !isPaused);
    const wasTested = noted("test-alert") === "done" || (await this.#noteDeliveredAlert());
    const heartbeat = monitoring.heartbeat.show();
    // A later failure is an incident, not unfinished setup.
    const isDone: Record<Name, boolean> = {
      "mail-server": mail !== null && (mail.problem === null || wasTested),
      subscription: hasSubscriber,
      "test-alert": wasTested,
      backup: backups.summary().lastGoodAt !== null,
      heartbeat: heartbeat !== null && (heartbeat.problem === null || heartbeat.lastSentAt !== null),
      drill: noted("drill") === "done",
    };
    const isNeedless: Partial<Record<Name, boolean>> = {
      "mail-server": hasSubscriber && subscriptions.every(({ channel }) => channel !== "email"),
      drill: !cluster.drills,
    };
    return setupSteps.map((name) => {
      if (isDone[name]) return { name, state: "done" };
      if (isNeedless[name]) return { name, state: "not-needed" };
      return { name, state: noted(name) === "skipped" ? "skipped" : "open" };
    });
  }

  note(name: Name, state: "done" | "skipped", by: Actor["name"]): Promise<void> {
    return this.#parts.database.answering((store) => store.settings.set(settingOf(name), state, by, new Date()));
  }

  /** Stored, because old deliveries are deleted. */
  async #noteDeliveredAlert(): Promise<boolean> {
    const deliveries = await this.#parts.alerts.deliveries(null, DELIVERIES_READ);
    const isDelivered = deliveries.some(
      ({ state, purpose, attempts }) =>
        state === "sent" && purpose !== "verification" && attempts.at(-1)?.reply !== MAILBOX_REPLY,
    );
    if (isDelivered) await this.note("test-alert", "done", "manager");
    return isDelivered;
  }
}
