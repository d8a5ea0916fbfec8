/**
 * Queues login events for the audit log: the console writes each next to the session it concerns, and the configuration
 * manager consumes it. Failed logins from one address within one minute are one event, so password guessing fills
 * neither the queue nor the log.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { connectClient, connectTimeoutMs } from "../connection.ts";
import { requirePrimary } from "../failover/primary.ts";
import { storableText } from "../manager/storable.ts";
import { isPooled } from "../session.ts";
import type { AuthClient } from "./client.ts";

export interface LogInEvent {
  readonly id: string;
  readonly at: Date;
  /** The user's e-mail address and role; both are empty for a failed login. */
  readonly person: string;
  readonly role: string;
  readonly action: string;
  readonly address: string;
  readonly browser: string;
  /** Occurrence counts by message. */
  readonly sentences: Readonly<Record<string, number>>;
}

interface NewLogInEvent extends Omit<LogInEvent, "id" | "sentences"> {
  readonly sentence: string;
  readonly changesCredentials?: boolean;
}

export interface Refusal {
  readonly at: Date;
  readonly address: string;
  readonly browser: string;
  /** The reason. Never includes what the user typed. */
  readonly sentence: string;
}

const REFUSED = "login.refuse";
const MINUTE_MS = 60_000;
/** Limits on events per minute and messages per event; the excess is counted together. */
const ADDRESSES_MAX = 10;
const SENTENCES_MAX = 20;
const OTHERS = "others";
const LENGTH_MAX = 300;
const LOCK = 7_411;
const CHANNEL = "log_in_events";
const POLL_MS = 2_000;
const AWAITED = "awaited";
/** Users can change their credentials while no manager runs. */
const TAKEN_LIMIT_MS = 5_000;
const TAKEN_POLL_MS = 50;

export interface LogInListener {
  /** @param isAwaited a user waits until the event is taken */
  readonly onEvent: (isAwaited?: boolean) => void;
  /** The connection has closed; no further events are reported. */
  readonly onEnd: () => void;
}

/**
 * Calls `onEvent` for every event written from now on, until the returned function is called. Behind a connection pooler, where
 * LISTEN would stay on a session that other clients get, it calls `onEvent` periodically instead.
 */
export async function listenForLogIns(url: string, { onEvent, onEnd }: LogInListener): Promise<() => Promise<void>> {
  const client = await connectClient(url);
  try {
    if (await isPooled(client)) {
      await client.end();
      const timer = setInterval(onEvent, POLL_MS).unref();
      return async () => {
        clearInterval(timer);
        onEnd();
      };
    }
    client.on("notification", ({ payload }) => onEvent(payload === AWAITED)).once("end", onEnd);
    await client.query(`LISTEN ${CHANNEL}`);
  } catch (error) {
    await client.end();
    throw error;
  }
  // A former primary keeps the connection open, and never notifies it again.
  const check = (): void =>
    void requirePrimary(client, url, { timeoutMs: connectTimeoutMs }).then(
      () => timer.refresh(),
      () => client.end(),
    );
  const timer = setTimeout(check, POLL_MS).unref();
  return () => client.end();
}

export class LogInEvents {
  readonly #client: AuthClient;

  constructor(client: AuthClient) {
    this.#client = client;
  }

  /**
   * Resolves when it is durable. After a change of credentials it also waits for the manager, whose host records them, so that
   * no failover of the database brings the former ones back.
   */
  async add({ sentence, changesCredentials = false, ...event }: NewLogInEvent): Promise<void> {
    const { address, browser } = event;
    const shown = { address: brief(address), browser: brief(browser), sentences: { [brief(sentence)]: 1 } };
    const id = randomUUID();
    await this.#client.logInEvent.create({ data: { ...event, ...shown, id, readyAt: event.at } });
    await this.#report(changesCredentials ? AWAITED : "");
    const deadline = performance.now() + TAKEN_LIMIT_MS;
    while (
      changesCredentials &&
      performance.now() < deadline &&
      (await this.#client.logInEvent.count({ where: { id } }))
    )
      await pause(TAKEN_POLL_MS);
  }

  /** Counts a failed login. */
  async refuse({ at, address, browser, sentence }: Refusal): Promise<void> {
    const minute = new Date(Math.floor(at.getTime() / MINUTE_MS) * MINUTE_MS);
    const idOf = (from: string) => `${minute.toISOString()} ${from}`;
    await this.#client.$transaction(async (transaction) => {
      await transaction.$executeRaw`SELECT pg_advisory_xact_lock(${LOCK}::bigint)`;
      const ofMinute = { startsWith: minute.toISOString() };
      const known = await transaction.logInEvent.findMany({ where: { id: ofMinute } });
      const own = idOf(brief(address));
      const isOneTooMany = known.length >= ADDRESSES_MAX && known.every(({ id }) => id !== own);
      const id = isOneTooMany ? idOf(OTHERS) : own;
      const sentences = counted(known.find((event) => event.id === id)?.sentences, brief(sentence));
      const from = isOneTooMany
        ? { address: OTHERS, browser: "" }
        : { address: brief(address), browser: brief(browser) };
      const event = { id, at, ...from, person: "", role: "", action: REFUSED, sentences };
      const readyAt = new Date(minute.getTime() + MINUTE_MS);
      await transaction.logInEvent.upsert({ where: { id }, create: { ...event, readyAt }, update: { sentences } });
    });
    await this.#report();
  }

  async #report(payload = ""): Promise<void> {
    await this.#client.$executeRaw`SELECT pg_notify(${CHANNEL}, ${payload})`;
  }

  /** The events that are no longer being aggregated, oldest first. */
  async due(now: Date, limit: number): Promise<LogInEvent[]> {
    const where = { readyAt: { lte: now } };
    const rows = await this.#client.logInEvent.findMany({
      where,
      orderBy: [{ at: "asc" }, { id: "asc" }],
      take: limit,
    });
    return rows.map(({ readyAt: _, sentences, ...event }) => ({ ...event, sentences: countsIn(sentences) }));
  }

  /** Also deletes expired sessions. Only logins add any, and better-auth deletes only one that a browser presents. */
  async remove(id: string): Promise<void> {
    await this.#client.logInEvent.deleteMany({ where: { id } });
    await this.#client.session.deleteMany({ where: { expiresAt: { lt: new Date() } } });
  }
}

/** Some of these strings are supplied by the browser. */
const brief = (text: string): string => storableText(text, LENGTH_MAX);

const countsIn = (sentences: unknown): Record<string, number> => ({ ...(sentences as Record<string, number>) });

function counted(before: unknown, sentence: string): Record<string, number> {
  const counts = countsIn(before);
  const isOneTooMany = counts[sentence] === undefined && Object.keys(counts).length >= SENTENCES_MAX;
  const name = isOneTooMany ? OTHERS : sentence;
  return { ...counts, [name]: (counts[name] ?? 0) + 1 };
}
