/** The application's effects in the manager: a dispatcher for each name, and what operators see and do. */
import {
  type ContractJson,
  type EffectContract,
  type EffectKind,
  keyHeaderOf,
  maskedNames,
  maskQuotes,
  type OutboxEffect,
  type OutboxEntry,
  type OutboxState,
} from "@redoubt/application/internal";
import type { MailMessage, Outcome } from "@redoubt/delivery";
import type {
  ControlMessage,
  RefusedWebhooks,
  ServerHealthMessage,
  ServerName,
  SystemRequestMessage,
  WebhookSecretsMessage,
} from "@redoubt/shared";
import { secretProblem } from "../../adapters/webhook/signatures.ts";
import { AdministrationError } from "../api/actor.ts";
import type { Incidents } from "../incidents/records/incidents.ts";
import { failedCall } from "./call-provider.ts";
import { isOutcomeUnknown, withoutState } from "./call-state.ts";
import { type CodeMailParts, CodeMails } from "./code-mails.ts";
import { type DeliveryParts, deliver, recipientOf } from "./deliver.ts";
import { type CallDestination, Destinations } from "./destinations.ts";
import { type AttemptResults, Dispatcher } from "./dispatcher.ts";
import { EffectIncidents } from "./effect-incidents.ts";
import { type FailedSelection, selectFailed } from "./failed-deliveries.ts";
import { type Resolution, resolveCall } from "./resolve-call.ts";
import { maskedError, maskedErrors } from "./shown-errors.ts";
import { SystemRequests } from "./system-requests.ts";
import type { ChangedDeliveries, EffectDeliveries, EffectDelivery, EffectStatus, FailedPreview } from "./types.ts";
import { WebhookSecrets } from "./webhook-secrets.ts";

export interface EffectsParts {
  readonly secretsFolder: string;
  readonly restoredAt?: DeliveryParts["restoredAt"];
  readonly incidents: Pick<Incidents, "report" | "close">;
  readonly sendMail: (
    message: MailMessage,
    from: string | undefined,
    mask: (reply: string) => string,
  ) => Promise<Outcome>;
  readonly pacer: DeliveryParts["pacer"];
  readonly codeMails: CodeMailParts;
  /** To the primary regulator. */
  readonly send: (message: SystemRequestMessage) => void;
  readonly sendSecrets: (regulator: ServerName, message: WebhookSecretsMessage) => void;
  readonly refused: () => readonly RefusedWebhooks[];
  /** Content addresses of all versions that were deployed, the current one last. */
  readonly versions: () => readonly string[];
  readonly contractOf: (version: string) => ContractJson;
}

interface Known {
  readonly contract: EffectContract;
  readonly dispatcher: Dispatcher;
}

/** One delivery, or all failed ones of the effect. */
interface Selection {
  readonly name: string;
  readonly id?: string | undefined;
  readonly previewId?: string | undefined;
}

type BulkAction = "retry" | "discard";

export class Effects {
  readonly #parts: EffectsParts;
  readonly #destinations: Destinations;
  readonly #codeMails: CodeMails;
  readonly requests: SystemRequests;
  readonly secrets: WebhookSecrets;
  readonly #known = new Map<string, Known>();
  #declared: ReadonlySet<string> = new Set();
  /** Some deployed version has sensitive or confidential fields. */
  #masks = false;
  #versions = "";
  #regulator = "";
  #notifications = 0;
  #isOpen = false;

  constructor(parts: EffectsParts) {
    this.#parts = parts;
    this.#destinations = new Destinations(parts.secretsFolder);
    this.#codeMails = new CodeMails(parts.codeMails);
    this.requests = new SystemRequests(parts.send);
    this.secrets = new WebhookSecrets(this.#destinations, parts.sendSecrets);
  }

  /** To be called once the deployed versions are known. */
  open(): void {
    this.#isOpen = true;
  }

  close(): void {
    this.#isOpen = false;
    for (const { dispatcher } of this.#known.values()) dispatcher.loop.close();
  }

  /** A repair may drop effects, so none may be delivered from an earlier read. Resolves with the function that resumes. */
  async pause(): Promise<() => void> {
    const dispatchers = [...this.#known.values()].map(({ dispatcher }) => dispatcher);
    await Promise.all(dispatchers.map((dispatcher) => dispatcher.loop.pause()));
    return () => {
      for (const dispatcher of dispatchers) dispatcher.loop.resume();
      this.#wake(this.#known.keys());
    };
  }

  /** A report of the primary regulator. After a restart, a failover or a lost notification every dispatcher checks its queue. */
  takeHealth({ incarnation, server, ready, counters }: ServerHealthMessage): void {
    if (!this.#isOpen || !ready) return;
    this.#followVersions();
    const regulator = `${server} ${incarnation}`;
    const notifications = counters.effectNotifications ?? 0;
    if (regulator !== this.#regulator || notifications !== this.#notifications) this.#wake(this.#known.keys());
    this.#regulator = regulator;
    this.#notifications = notifications;
  }

  take(message: ControlMessage): void {
    if (message.kind === "systemReply") this.requests.take(message);
    if (message.kind !== "effectsEmitted") return;
    if (message.number === this.#notifications + 1) this.#notifications = message.number;
    this.#wake(message.names);
  }

  /** Scheduled operations that were admitted from these times on may be retried, so retention must keep their keys. */
  async keysNeeded(): Promise<{ name: string; from: number }[]> {
    this.#followVersions();
    const needed: { name: string; from: number }[] = [];
    for (const [name, { contract, dispatcher }] of this.#declared.size > 0 ? this.#known : []) {
      const from = contract.operation === undefined ? Number.POSITIVE_INFINITY : await dispatcher.keysUsedFrom();
      if (from < Date.now()) needed.push({ name, from });
    }
    return needed;
  }

  show(): EffectStatus[] {
    this.#followVersions();
    return [...this.#known.values()]
      .filter(({ contract, dispatcher: { counts } }) => this.#declared.has(contract.name) || !isEmpty(counts))
      .map(({ contract: { name, kind, operation = null }, dispatcher: { counts, problem } }) => ({
        name,
        kind,
        operation,
        destination: this.#destinations.show(name),
        pending: counts?.pending ?? null,
        failed: counts?.failed ?? null,
        problem,
        ...(kind === "incoming" && { refused: this.#parts.refused().find((each) => each.name === name) ?? null }),
      }));
  }

  async list(name: string, state: OutboxState, after?: string): Promise<EffectDeliveries> {
    const page = await this.#page(name, state, after);
    return { deliveries: await this.#shown(page.entries), total: page[state], next: page.next };
  }

  /** The deliveries that `retry` or `discard` would change without an ID. */
  async previewFailed(name: string, action: BulkAction): Promise<FailedPreview> {
    const { pages, previewId, others } = await this.#failed({ name }, action);
    return { deliveries: await this.#shown(pages.flat()), previewId, others };
  }

  async #shown(entries: readonly OutboxEntry[]): Promise<EffectDelivery[]> {
    const masked = this.#masks ? await maskedErrors(this.requests.outbox, entries) : undefined;
    return entries.map((entry) => deliveryOf(entry, masked?.get(entry.id)));
  }

  #failed({ name, previewId: seen }: Selection, action: BulkAction): Promise<FailedSelection> {
    const isWanted = (entry: OutboxEntry): boolean => action === "discard" || !isOutcomeUnknown(entry);
    return selectFailed((after) => this.#page(name, "failed", after), { seen, isWanted });
  }

  /** Makes deliveries due now, with a fresh series of attempts and the same keys. Calls with an unknown outcome stay. */
  retry(selection: Selection): Promise<ChangedDeliveries> {
    return this.#change(selection, "retry", async (entries) => {
      const advice = "Look it up at the provider, then use redoubt effect resolve.";
      if (entries.some(isOutcomeUnknown))
        throw new AdministrationError("conflict", `The outcome of this call is unknown. ${advice}`, "id");
      const fresh = { state: "pending", due: Date.now(), attempts: 0 } as const;
      if (entries.some(({ error }) => error === null))
        throw new AdministrationError("conflict", "This delivery has not been attempted yet.", "id");
      const update = entries.map(({ id, error, closedKeys }) => ({ id, error, closedKeys, ...fresh }));
      return this.requests.outbox("$outbox-record", { remove: [], update });
    });
  }

  async resolve(name: string, id: string, resolution: Resolution): Promise<void> {
    const { contract, dispatcher } = this.#find(name, "call");
    const parts = { outbox: this.requests.outbox, destinations: this.#destinations };
    await resolveCall(parts, contract.call, await this.#entry(name, id), resolution).finally(() =>
      dispatcher.loop.wake(),
    );
  }

  /** The application waits for a call's outcome, so a call that has none yet stays until its follow-up has the failure. */
  discard(selection: Selection): Promise<ChangedDeliveries> {
    const { outbox } = this.requests;
    const outcome = failedCall("discarded", null, "An operator discarded the call.");
    return this.#change(selection, "discard", async (entries) => {
      const isCall = this.#find(selection.name).contract.call !== undefined && this.#declared.has(selection.name);
      const results: AttemptResults = { remove: [], update: [] };
      for (const { id, error, closedKeys } of entries) {
        const [call] = isCall ? (await outbox("$outbox-read", { ids: [id] })).effects : [];
        if (call && !call.outcome) {
          await outbox("$outbox-resolve", { id, outcome });
          results.update.push({ id, error, closedKeys, state: "pending", due: Date.now(), attempts: 0 });
        } else results.remove.push(id);
      }
      return outbox("$outbox-record", results);
    });
  }

  setCall(name: string, destination: Omit<CallDestination, "kind">): void {
    const { call } = this.#find(name, "call").contract;
    if (call && destination.credential?.header.toLowerCase() === keyHeaderOf(call))
      throw new AdministrationError("invalid", "This header carries the call's idempotency key.", "credentialHeader");
    this.#destinations.set(name, { kind: "call", ...destination });
  }

  /** `isActive`: every running regulator has confirmed the secret. */
  async setSecret(name: string, secret: string, overlapMs: number): Promise<{ isActive: boolean }> {
    const { scheme } = this.#find(name, "incoming").contract;
    const problem = scheme && secretProblem(scheme, secret);
    if (problem)
      throw new AdministrationError("invalid", `The secret does not fit the scheme ${scheme}: ${problem}.`, "secret");
    this.#destinations.setIncoming(name, secret, overlapMs);
    return { isActive: await this.secrets.publish() };
  }

  setWebhook(name: string, url: string): { secret: string | null } {
    this.#find(name, "webhook");
    return { secret: this.#destinations.setWebhook(name, url) };
  }

  rotateSecret(name: string): { secret: string } {
    this.#find(name, "webhook");
    return { secret: this.#destinations.rotateSecret(name) };
  }

  setMail(name: string, from: string | null, domains: string[]): void {
    this.#find(name, "mail");
    this.#destinations.set(name, { kind: "mail", from, domains });
  }

  async removeDestination(name: string): Promise<void> {
    const destination = this.#destinations.of(name);
    if (!destination) throw new AdministrationError("not-found", `No destination is configured for ${name}.`, "name");
    this.#destinations.set(name, undefined);
    if (destination.kind === "incoming") await this.secrets.publish();
  }

  async #change(
    { name, id, previewId }: Selection,
    action: BulkAction,
    apply: (entries: readonly OutboxEntry[]) => Promise<{ changed: number }>,
  ): Promise<ChangedDeliveries> {
    const { dispatcher } = this.#find(name);
    try {
      if (id !== undefined) return { count: (await apply([await this.#entry(name, id)])).changed, isComplete: true };
      const { pages, unwanted, others } = await this.#failed({ name, previewId }, action);
      let count = 0;
      for (const entries of pages) count += (await apply(entries)).changed;
      // Updates the counts that the caller sees next.
      await this.#page(name, "failed");
      return { count, isComplete: others === 0, ...(unwanted > 0 && { unknown: unwanted }) };
    } finally {
      dispatcher.loop.wake();
    }
  }

  async #entry(name: string, id: string): Promise<OutboxEffect> {
    const [effect] = (await this.requests.outbox("$outbox-read", { ids: [id] })).effects;
    if (effect?.name === name) return effect;
    throw new AdministrationError("not-found", `${name} has no delivery ${id}. It may have succeeded by now.`, "id");
  }

  async #page(name: string, state: OutboxState, after?: string) {
    const { dispatcher } = this.#find(name);
    const page = await this.requests.outbox("$outbox-list", {
      name,
      state,
      ...(after === undefined ? {} : { after }),
    });
    dispatcher.noteCounts(page);
    return page;
  }

  #find(name: string, kind?: EffectKind): Known {
    this.#followVersions();
    const known = this.#known.get(name);
    if (!known) {
      const names = [...this.#declared].join(", ") || "none";
      throw new AdministrationError("not-found", `The application has no effect ${name}. It has: ${names}.`, "name");
    }
    if (kind !== undefined && known.contract.kind !== kind)
      throw new AdministrationError("invalid", `${name} is of kind ${known.contract.kind}, not ${kind}.`, "name");
    return known;
  }

  /** Effects of earlier versions are still delivered, using their most recent declaration. */
  #followVersions(): void {
    const versions = this.#parts.versions();
    if (versions.join() === this.#versions) return;
    this.#versions = versions.join();
    for (const version of versions) {
      const deployed = this.#contractOf(version);
      this.#masks ||= deployed !== undefined && maskedNames([deployed]).size > 0;
      const effects = Object.values(deployed?.effects ?? {});
      this.#declared = new Set(effects.map(({ name }) => name));
      for (const contract of effects) {
        const dispatcher = this.#known.get(contract.name)?.dispatcher ?? this.#dispatcherFor(contract.name);
        this.#known.set(contract.name, { contract, dispatcher });
      }
    }
    // The next report of the regulator wakes them all.
    this.#regulator = "";
  }

  #contractOf(version: string): ContractJson | undefined {
    try {
      return this.#parts.contractOf(version);
    } catch (error) {
      // The bundle of a retired version may have been deleted.
      if (error instanceof AdministrationError) return undefined;
      throw error;
    }
  }

  #dispatcherFor(name: string): Dispatcher {
    const incidents = new EffectIncidents(name, this.#parts.incidents);
    const { outbox, request } = this.requests;
    const parts = {
      destinations: this.#destinations,
      sendMail: (message: MailMessage, from: string | undefined) =>
        this.#parts.sendMail(message, from, (reply) => (this.#masks ? maskQuotes(reply, message) : reply)),
      pacer: this.#parts.pacer,
      restoredAt: this.#parts.restoredAt,
      request,
      outbox,
      codeMails: this.#codeMails,
    };
    return new Dispatcher({
      name,
      outbox,
      deliver: async (effect) => deliver(parts, this.#find(name).contract, effect),
      recipientOf: (effect) => recipientOf(this.#find(name).contract, effect),
      mask: (text, { payload }) => (this.#masks ? maskedError(text, payload) : text),
      onStalled: (text) => incidents.stalled(text),
      onCounts: (counts) => incidents.counted(counts),
      onAttempted: (results) => incidents.attempted(results),
    });
  }

  #wake(names: Iterable<string>): void {
    // A version without effects has no outbox operations.
    if (this.#declared.size > 0) for (const name of names) this.#known.get(name)?.dispatcher.loop.wake();
  }
}

const isEmpty = (counts: Dispatcher["counts"]): boolean => !counts || counts.pending + counts.failed === 0;

const deliveryOf = (entry: OutboxEntry, error = withoutState(entry.error)): EffectDelivery => ({
  id: entry.id,
  emittedBy: entry.emittedBy,
  emittedAt: new Date(entry.emittedAt).toISOString(),
  at: new Date(entry.due).toISOString(),
  attempts: entry.attempts,
  error,
  isOutcomeUnknown: isOutcomeUnknown(entry),
});
