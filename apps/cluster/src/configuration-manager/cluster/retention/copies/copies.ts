/**
 * Removes the copies of clients' values outside the replicas' history, for retention by age and for an erasure by whom they are
 * about: rejected requests, the plans of repairs, the mailbox and the application's log output (docs/operate/erasure.md).
 */
import { type ContractJson, PAYLOAD_TYPE } from "@redoubt/application/internal";
import type { ManagerStore } from "@redoubt/database";
import { type Horizon, type Involvement, type RequestId, userPrincipal } from "@redoubt/shared";
import { eraseLogs, LOG_REQUESTS_MAX, type LogErasure } from "../../../../node-agent/requests/erase-logs.ts";
import type { Mailbox } from "../../../alerts/senders/mailbox.ts";
import { AdministrationError } from "../../../api/actor.ts";
import type { BaseParts } from "../../../links/base-parts.ts";
import type { Agents } from "../../nodes/agents.ts";
import type { ActiveHold } from "../holds/types.ts";
import { readIdentifiers, type Target } from "./identifiers.ts";
import { objectsIn } from "./payloads.ts";

const AGENT_TIMEOUT_MS = 15_000;
/** As long as its incident lasts. */
const UNREVIEWED_MS = 7 * 86_400_000;
/** Request IDs, or principals, in one record of the regulator's journal. */
const NAMES_PER_ORDER = 2_000;

export interface CopiesParts extends BaseParts<"database" | "registry" | "state" | "regulator"> {
  readonly agents: Pick<Agents, "ask">;
  readonly applications: { readonly contracts: readonly ContractJson[] };
  readonly repairs: {
    readonly records: readonly unknown[];
    eraseBefore(time: number): Promise<void>;
    mentioning(names: ReadonlySet<string>): Promise<number[]>;
    erasePlans(ids: readonly number[]): Promise<void>;
  };
  readonly mailbox: Mailbox | undefined;
}

export interface CopyScope {
  readonly targets: readonly Target[];
  /** End users' IDs. */
  readonly users: readonly string[];
  readonly requestIds: readonly string[];
}

/** How many there are of each kind. */
export type CopyCounts = Record<"rejected requests" | "repair plans" | "mails in the mailbox", number>;

const chunksOf = <Item>(items: readonly Item[], size: number): Item[][] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) => items.slice(index * size, (index + 1) * size));

export class Copies {
  readonly #parts: CopiesParts;
  /** The horizon's slot up to which each node has erased its logs. */
  readonly #erasedLogs = new Map<string, number>();
  #erasedRows = 0;
  /** An earlier manager may have stopped before it compacted. */
  #needsCompacting = true;

  constructor(parts: CopiesParts) {
    this.#parts = parts;
  }

  async eraseBefore({ slot, at }: Pick<Horizon, "slot" | "at">): Promise<void> {
    const { database, registry, repairs, mailbox } = this.#parts;
    const due = registry.nodes.filter(({ name, state }) => state === "up" && this.#erasedLogs.get(name) !== slot);
    const asked = due.map(async ({ name }) => {
      await this.#eraseLogs(name, { before: at });
      this.#erasedLogs.set(name, slot);
    });
    const failed = (await Promise.allSettled(asked)).find((each) => each.status === "rejected");
    if (database.store && this.#erasedRows !== slot) {
      mailbox?.remove((mail) => Date.parse(mail.at) < at);
      await repairs.eraseBefore(at);
      await this.#eraseRows(database.store, { before: at });
      this.#erasedRows = slot;
    }
    if (failed) throw failed.reason;
  }

  /** A request that awaits review may still run, or be evidence. So it keeps the objects that it is about. */
  async holdsOn(targets: readonly Target[]): Promise<ActiveHold[]> {
    const holds: ActiveHold[] = [];
    const objects = new Set(targets.map(({ object }) => object));
    let identifiers: Map<string, string> | undefined;
    for await (const row of this.#store.copies.awaitingReview(new Date(Date.now() - UNREVIEWED_MS))) {
      identifiers ??= await this.#identifiersOf(targets);
      const kept = objectsIn(row, this.#parts.applications.contracts, identifiers).filter((each) =>
        objects.delete(each),
      );
      if (kept.length === 0) continue;
      const text = `Request ${row.requestId.slice(0, 12)} is about it, and awaits review.`;
      const about = { text, keeps: kept.join(", "), path: `/quarantine/${row.requestId}`, since: row.at.toISOString() };
      const hold = { id: null, reason: "incident", historyFrom: null, ...about } as const;
      holds.push({ hold, covers: ({ object }) => kept.includes(object) });
    }
    return holds;
  }

  /** The targets that rejected requests of these principals are about, because erasing a target removes such requests. */
  async involvedBy(principals: readonly string[], targets: readonly Target[]): Promise<Involvement[]> {
    const involved: Involvement[] = [];
    const objects = new Set(targets.map(({ object }) => object));
    let identifiers: Map<string, string> | undefined;
    for await (const row of this.#store.copies.sentBy(principals)) {
      identifiers ??= await this.#identifiersOf(targets);
      for (const object of objectsIn(row, this.#parts.applications.contracts, identifiers))
        if (objects.delete(object)) involved.push({ object, principal: row.client as string });
    }
    return involved;
  }

  async count(scope: CopyScope): Promise<CopyCounts> {
    return (await this.#find(scope)).counts;
  }

  /**
   * To be called before the replicas erase the values, which find some of the copies, and again afterwards. It rejects unless all
   * copies are gone, and can be repeated.
   * @param isFinal a node that is down fails only this call, so that it does not delay the replicas
   */
  async erase(scope: CopyScope, { isFinal }: { readonly isFinal: boolean }): Promise<CopyCounts> {
    const { registry, regulator, repairs, mailbox } = this.#parts;
    const { counts, rejected, plans, mails, identifiers } = await this.#find(scope);
    const requestIds = [...new Set([...scope.requestIds, ...rejected])] as RequestId[];
    const [ids, users] = [chunksOf(requestIds, NAMES_PER_ORDER), chunksOf(scope.users, NAMES_PER_ORDER)];
    for (let at = 0; at < Math.max(ids.length, users.length); at++) {
      const requests = { requestIds: ids[at] ?? [], principals: (users[at] ?? []).map(userPrincipal) };
      await regulator.queries.ask({ about: "erase", requests });
    }
    await repairs.erasePlans(plans);
    mailbox?.remove(({ id }) => mails.includes(id));
    // Requests whose payload went in an earlier call cannot be found again, so all such requests are named.
    const logged = isFinal ? [...requestIds, ...(await this.#store.copies.erased())] : [];
    const recipients = mailbox ? [...identifiers.keys()] : [];
    for (const { name, state } of registry.nodes) {
      if (isFinal && state !== "up") throw new AdministrationError("unavailable", `${name} is down, and has logs.`);
      for (const part of chunksOf(logged, LOG_REQUESTS_MAX)) await this.#eraseLogs(name, { requestIds: part });
      for (const part of state === "up" ? chunksOf(recipients, LOG_REQUESTS_MAX) : [])
        await this.#eraseLogs(name, { recipients: part });
    }
    // Last, because the other steps find a rejected request by its payload.
    await this.#eraseRows(this.#store, { requestIds }, isFinal);
    return counts;
  }

  async #find({ targets, users, requestIds }: CopyScope) {
    const { applications, repairs, mailbox } = this.#parts;
    const identifiers = await this.#identifiersOf(targets);
    const objects = new Set(targets.map(({ object }) => object));
    const names = new Set([...requestIds, ...users.map(userPrincipal)]);
    const rejected: string[] = [];
    for await (const row of this.#store.copies.payloads())
      if (
        names.has(row.requestId) ||
        names.has(row.client ?? "") ||
        objectsIn(row, applications.contracts, identifiers).some((object) => objects.has(object))
      )
        rejected.push(row.requestId);
    const plans = await repairs.mentioning(new Set([...objects, ...names]));
    const mails = (mailbox?.list() ?? [])
      .filter(({ id, to }) => identifiers.has(to.toLowerCase()) || objects.has(`${PAYLOAD_TYPE}/${id}`))
      .map(({ id }) => id);
    const counts = {
      "rejected requests": rejected.length,
      "repair plans": plans.length,
      "mails in the mailbox": mails.length,
    };
    return { counts, rejected, plans, mails, identifiers };
  }

  async #eraseRows({ copies }: ManagerStore, which: Parameters<typeof copies.erase>[0], compacts = true) {
    // Every change of a plan leaves a dead row behind, even if the plan has been deleted since.
    if ((await copies.erase(which)) > 0 || this.#parts.repairs.records.length > 0) this.#needsCompacting = true;
    if (!this.#needsCompacting || !compacts) return;
    this.#needsCompacting = false;
    await copies.compact().catch((error: unknown) => {
      this.#needsCompacting = true;
      throw error;
    });
  }

  #eraseLogs(node: string, which: LogErasure): Promise<null> {
    return this.#parts.agents.ask(node, eraseLogs, which, { timeoutMs: AGENT_TIMEOUT_MS });
  }

  #identifiersOf(targets: readonly Target[]): Promise<Map<string, string>> {
    return readIdentifiers(this.#parts.state, this.#parts.applications.contracts, targets);
  }

  get #store(): ManagerStore {
    const { store } = this.#parts.database;
    if (!store) throw new AdministrationError("unavailable", "The manager's database is unavailable.");
    return store;
  }
}
