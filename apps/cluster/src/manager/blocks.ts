/**
 * Who is kept out, and who never is. The regulator blocks; here is what people see of it and order. A client and an address
 * are two names: each is blocked, lifted and allowed by itself. The allow list is a setting of the cluster and travels to the
 * regulator with its configuration.
 */
import { randomUUID } from "node:crypto";
import { isIP } from "node:net";
import type { BlockedHost as BlockRow, ManagerOpening } from "@redoubt/database";
import { isExempt, isWithinAny, normaliseAddress } from "@redoubt/protocol";
import { anonymousAddressOf, anonymousPrincipal, isUserPrincipal, type RegulatorFact } from "@redoubt/shared";
import { z } from "zod";
import {
  type Actor,
  AdministrationError,
  type AllowedSender,
  type Block,
  type BlockedHost,
  type Blocks as BlocksShown,
  type SenderName,
  type Signature,
  type Unblocked,
} from "../administration/index.ts";
import type { ManagerDatabase } from "./database.ts";
import type { RegulatorLink } from "./regulator-link.ts";

const SETTING = "screening.allowed";
const ALLOWED_MAX = 200;
const allowedSchema = z.array(
  z.object({
    kind: z.enum(["client", "address"]),
    name: z.string(),
    reason: z.string(),
    by: z.string(),
    since: z.string(),
    until: z.string().nullable(),
  }),
);

interface Named {
  readonly host: string;
  readonly kind?: SenderName["kind"] | undefined;
}

interface Order extends Named {
  readonly reason: string;
  /** Null: until somebody lifts it. */
  readonly forMs: number | null;
}

export interface BlocksParts {
  readonly database: ManagerDatabase;
  readonly regulator: RegulatorLink;
  /** Addresses of the cluster's own nodes. */
  readonly exemptAddresses: readonly string[];
}

export class Blocks {
  readonly #parts: BlocksParts;
  #allowed: readonly AllowedSender[] = [];

  constructor(parts: BlocksParts) {
    this.#parts = parts;
    parts.regulator.allowBy(() => ({
      principals: this.#namesAllowed("client"),
      addresses: this.#namesAllowed("address"),
    }));
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#allowed = allowedSchema.safeParse(settings.get(SETTING) ?? []).data ?? [];
  }

  get #allowedNow(): AllowedSender[] {
    const now = new Date().toISOString();
    return this.#allowed.filter(({ until }) => until === null || until > now);
  }

  #namesAllowed(kind: SenderName["kind"]): string[] {
    return this.#allowedNow.flatMap((entry) => (entry.kind === kind ? [entry.name] : []));
  }

  #isAllowed({ kind, name }: SenderName): boolean {
    const names = this.#namesAllowed(kind);
    return kind === "client" ? names.includes(name) : isWithinAny(name, names);
  }

  /** What was learned from attacks. */
  async signatures(): Promise<Signature[]> {
    const rows = await this.#parts.database.answering((store) => store.screening.signatures());
    return rows.map(({ id, operation, requestId, mode, stopped, createdAt }) => ({
      signatureId: id,
      operation,
      summary: `Refuses the input of this request to ${operation}, whoever sends it.`,
      requestId: requestId ?? "",
      mode: mode === "shadow" || mode === "off" ? mode : "enforce",
      hits: stopped,
      learnedAt: createdAt.toISOString(),
    }));
  }

  async rows(): Promise<BlockRow[]> {
    return this.#parts.database.answering((store) => store.screening.activeBlocks(new Date()));
  }

  async hosts(): Promise<BlockedHost[]> {
    return groupBlocks(await this.rows());
  }

  async show(): Promise<BlocksShown> {
    const blocks = toBlocks(await this.rows(), (sender) => this.#isAllowed(sender));
    return { asOf: new Date().toISOString(), blocks, allowed: this.#allowedNow };
  }

  /**
   * Lifts every block of this client or this address, and of nobody else; resolves when the regulator confirmed. The kind
   * may be left out where only one of the two is blocked under this name.
   */
  async unblock({ host, kind }: Named, actor: Actor): Promise<Unblocked> {
    const rows = await this.rows();
    const sender = chooseSender(rows.map(senderOf), { host, kind }, "blocked");
    const isLifted = (row: BlockRow): boolean => isSame(senderOf(row), sender);
    const causes = new Set(rows.filter(isLifted).flatMap(({ requestId }) => requestId ?? []));
    const others = rows.filter((row) => !isLifted(row) && row.requestId !== null && causes.has(row.requestId));
    const order = `${randomUUID()}/${actor.name}`;
    const isDone = (fact: RegulatorFact): boolean => fact.kind === "hostUnblocked" && fact.by === order;
    await this.#parts.regulator.order(order, { kind: "unblock", ...toOrder(sender) }, isDone);
    return { confirmedBy: [this.#parts.regulator.name], lifted: [sender], stays: distinct(others.map(senderOf)) };
  }

  /** A later order about the same name replaces an earlier one. */
  async block({ host, kind, reason, forMs }: Order, actor: Actor): Promise<Block> {
    const sender = await this.#senderFor({ host, kind });
    if (sender.kind === "address" && isExempt(sender.name, this.#parts.exemptAddresses))
      throw new AdministrationError(
        "refused",
        `host: ${sender.name} belongs to this machine or to a node of the cluster; a block of it would shut out the cluster itself.`,
        "host",
      );
    if (this.#isAllowed(sender))
      throw new AdministrationError(
        "conflict",
        `host: ${sender.name} is on the allow list, which wins over every block; take it off there first.`,
        "host",
      );
    const order = `${randomUUID()}/${actor.name}`;
    const until = forMs === null ? {} : { until: Date.now() + forMs };
    const isDone = (fact: RegulatorFact): boolean => fact.kind === "hostBlocked" && fact.by === order;
    await this.#parts.regulator.order(order, { kind: "block", ...toOrder(sender), reason, ...until }, isDone);
    const found = (await this.show()).blocks.find((each) => isSame(each, sender));
    if (!found) throw new AdministrationError("conflict", "It was lifted again in the same moment.");
    return found;
  }

  /** Onto the allow list: no block keeps this client or address out, and requests are judged as ever. */
  async allow({ host, kind, reason, forMs }: Order, actor: Actor): Promise<AllowedSender> {
    const sender = await this.#senderFor({ host, kind }, true);
    const others = this.#allowedNow.filter((each) => !isSame(each, sender));
    if (others.length >= ALLOWED_MAX)
      throw new AdministrationError("refused", `The allow list holds ${ALLOWED_MAX} entries; take some off first.`);
    const now = Date.now();
    const until = forMs === null ? null : new Date(now + forMs).toISOString();
    const entry = { ...sender, reason, by: actor.name, since: new Date(now).toISOString(), until };
    await this.#save([...others, entry], actor.name);
    return entry;
  }

  async disallow({ host, kind }: Named, actor: Actor): Promise<Unblocked> {
    const allowed = this.#allowedNow;
    const sender = chooseSender(allowed, { host, kind }, "on the allow list");
    const letIn = (await this.show()).blocks.filter(({ isAllowed }) => isAllowed);
    await this.#save(
      allowed.filter((each) => !isSame(each, sender)),
      actor.name,
    );
    const stays = letIn.map(nameOnly).filter((each) => !this.#isAllowed(each));
    return { confirmedBy: [this.#parts.regulator.name], lifted: [sender], stays };
  }

  /** Resolves when the regulator has taken it in: what is answered after its configuration was sent was asked after it. */
  async #save(allowed: readonly AllowedSender[], by: string): Promise<void> {
    const { database, regulator } = this.#parts;
    await database.answering((store) => store.settings.set(SETTING, allowed, by, new Date()));
    this.#allowed = allowed;
    regulator.configure();
    await regulator.readLog("L3", 0).catch(() => undefined);
  }

  /** Somebody who need not be known yet: an address by its form, an end user by its prefix, else a client that exists. */
  async #senderFor({ host, kind }: Named, mayBeNetwork = false): Promise<SenderName> {
    const [address = "", bits] = host.split("/");
    const isNetwork = mayBeNetwork && bits !== undefined && isIP(address) === 4 && /^([89]|[12]\d|3[0-2])$/.test(bits);
    if (kind !== "client" && (isIP(host) !== 0 || isNetwork))
      return { kind: "address", name: isNetwork ? host : normaliseAddress(host) };
    if (kind === "address") {
      const expected = mayBeNetwork ? "an IP address, or an IPv4 network such as 192.0.2.0/24," : "an IP address";
      throw new AdministrationError("invalid", `host: ${expected} expected.`, "host");
    }
    if (isUserPrincipal(host)) return { kind: "client", name: host };
    const anonymous = anonymousAddressOf(host);
    if (anonymous !== undefined && isIP(anonymous.replace(/\/64$/, "")) !== 0)
      return { kind: "client", name: anonymousPrincipal(normaliseAddress(anonymous)) };
    const clients = await this.#parts.database.answering((store) => store.clients.list());
    if (clients.some(({ name, revokedAt }) => name === host && revokedAt === null))
      return { kind: "client", name: host };
    throw new AdministrationError("not-found", `host: ${host} is no address, and no client has this name.`, "host");
  }
}

const senderOf = ({ kind, value }: Pick<BlockRow, "kind" | "value">): SenderName => ({
  kind: kind === "principal" ? "client" : "address",
  name: value,
});
const nameOnly = ({ kind, name }: SenderName): SenderName => ({ kind, name });
const isSame = (one: SenderName, other: SenderName): boolean => one.kind === other.kind && one.name === other.name;
const toOrder = ({ kind, name }: SenderName): { readonly principal?: string; readonly address?: string } =>
  kind === "client" ? { principal: name } : { address: name };

export const distinct = (senders: readonly SenderName[]): SenderName[] =>
  senders.filter((sender, index) => senders.findIndex((other) => isSame(other, sender)) === index);

/** The one of these that is meant. A client may be named like an address: then the kind has to be said. */
export function chooseSender(among: readonly SenderName[], { host, kind }: Named, state: string): SenderName {
  const isMeant = (sender: SenderName): boolean =>
    (kind === undefined || kind === sender.kind) &&
    (sender.name === host || (sender.kind === "address" && sender.name === normaliseAddress(host)));
  const [found, other] = distinct(among.filter(isMeant).map(nameOnly));
  if (!found) throw new AdministrationError("not-found", `host: nothing of this name is ${state}.`, "host");
  if (other)
    throw new AdministrationError(
      "conflict",
      `host: a client and an address of this name are ${state}; say which of them is meant.`,
      "host",
    );
  return found;
}

/** Pure. One line a name, newest first; it ends when the last of its causes does. */
export function toBlocks(rows: readonly BlockRow[], isAllowed: (sender: SenderName) => boolean): Block[] {
  return distinct(rows.map(senderOf)).map((sender) => {
    const own = rows.filter((row) => isSame(senderOf(row), sender));
    const ends = own.map(({ expiresAt }) => expiresAt?.getTime() ?? Number.POSITIVE_INFINITY);
    const last = Math.max(...ends);
    return {
      ...sender,
      since: new Date(Math.min(...own.map(({ at }) => at.getTime()))).toISOString(),
      until: last === Number.POSITIVE_INFINITY ? null : new Date(last).toISOString(),
      causes: own.map(({ requestId, reason, at, expiresAt }) => ({
        requestId,
        reason,
        at: at.toISOString(),
        until: expiresAt?.toISOString() ?? null,
      })),
      isAllowed: isAllowed(sender),
    };
  });
}

/** Principal and address that one request had blocked are one line for people. */
function groupBlocks(blocks: readonly BlockRow[]): BlockedHost[] {
  const groups = new Map<string, BlockRow[]>();
  for (const block of blocks) {
    const name = block.requestId ?? block.id;
    groups.set(name, [...(groups.get(name) ?? []), block]);
  }
  return [...groups.values()].map((group) => {
    const address = group.find(({ kind }) => kind === "address");
    const principal = group.find(({ kind }) => kind === "principal");
    const [first] = group as [BlockRow];
    return {
      host: address?.value ?? principal?.value ?? first.value,
      client: principal?.value ?? null,
      since: first.at.toISOString(),
      until: first.expiresAt?.toISOString() ?? null,
      requestId: first.requestId,
      reason: first.reason,
    };
  });
}

const words = ({ kind, name }: SenderName): string => `${kind} ${name}`;

/** For people: what a decision about a request changed, by what stood before and after it. */
export function tellLifted(before: readonly BlockRow[], after: readonly BlockRow[]): string[] {
  const left = new Set(after.map(({ id }) => id));
  const lifted = distinct(before.filter(({ id }) => !left.has(id)).map(senderOf));
  const still = lifted.filter((sender) => after.some((row) => isSame(senderOf(row), sender)));
  const free = lifted.filter((sender) => !still.includes(sender));
  return [
    free.length === 0 ? "Nobody is let in again by it." : `No longer blocked: ${free.map(words).join(", ")}.`,
    ...(still.length === 0 ? [] : [`Still blocked for other reasons: ${still.map(words).join(", ")}.`]),
  ];
}

/** For people: who stays blocked because of a request. */
export function tellStanding(rows: readonly BlockRow[], requestId: string): string {
  const standing = distinct(rows.filter((row) => row.requestId === requestId).map(senderOf));
  return standing.length === 0
    ? "Nobody is blocked because of it any more."
    : `Stays blocked because of it: ${standing.map(words).join(", ")}.`;
}
