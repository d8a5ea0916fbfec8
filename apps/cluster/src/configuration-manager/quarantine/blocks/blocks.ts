/**
 * Block list and allow list. The regulator enforces blocks; this file shows them and applies administrators' commands.
 * Clients and addresses are blocked, unblocked and allowed independently. The allow list is a cluster setting, sent to
 * the regulator with its configuration.
 */
import { randomUUID } from "node:crypto";
import type { BlockedHost as BlockRow, ManagerOpening } from "@redoubt/database";
import { covers, exemptWithin, normaliseAddress, normaliseRange } from "@redoubt/protocol";
import {
  anonymousAddressOf,
  anonymousPrincipal,
  isUserPrincipal,
  parseIpAddress,
  pausedName,
  type RegulatorFact,
  type ReviewDecision,
} from "@redoubt/shared";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { describeEffects } from "../review/review-sentences.ts";
import type { DecisionPreview } from "../review/types.ts";
import type { AllowedSender, Block, BlockedHost, Blocks as BlocksShown, SenderName, Unblocked } from "./types.ts";

const SETTING = "screening.allowed";
const ALLOWED_MAX = 200;
/** The shortest prefixes: anything larger is more likely a typing error than a network. */
const PREFIX_MIN = { 4: 8, 6: 16 } as const;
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
  /** Null: no expiry. */
  readonly forMs: number | null;
}

export interface BlocksParts extends BaseParts<"database" | "regulator"> {
  /** Addresses of the cluster's own nodes. */
  readonly exemptAddresses: () => readonly string[];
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

  #isAllowed(sender: SenderName): boolean {
    return isCoveredBy(this.#allowedNow, sender);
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

  /** The block and the pauses that are in force for an end user. */
  async of(principal: string): Promise<Block[]> {
    if (this.#isAllowed({ kind: "client", name: principal })) return [];
    const isOwn = ({ value }: BlockRow): boolean => value === principal || value.startsWith(pausedName(principal, ""));
    return toBlocks((await this.rows()).filter(isOwn), () => false);
  }

  /**
   * Removes all blocks of exactly this client or address, and resolves when the regulator confirms. The kind may be
   * omitted if the name is unambiguous.
   */
  async unblock({ host, kind }: Named, actor: Actor): Promise<Unblocked> {
    const rows = await this.rows();
    const sender = chooseSender(rows.map(senderOf), { host, kind }, "blocked");
    await this.#parts.regulator.decide({ kind: "unblock", ...toOrder(sender) }, actor.name);
    const stays = distinct([...blockedWith(sender, rows), ...networksAround(sender, rows)]);
    return { confirmedBy: [this.#parts.regulator.name], lifted: [sender], stays };
  }

  /** What {@link unblock} would do. */
  async previewUnblock(named: Named): Promise<DecisionPreview> {
    const rows = await this.rows();
    const sender = chooseSender(rows.map(senderOf), named, "blocked");
    const decision: ReviewDecision = { kind: "unblock", ...toOrder(sender) };
    const preview = describeEffects(decision, await this.#parts.regulator.preview(decision));
    const networks = networksAround(sender, rows).map(({ name }) => `It is in the blocked network ${name}.`);
    const others = blockedWith(sender, rows).map(({ kind, name }) => `${kind} ${name}`);
    const stay = others.length === 0 ? [] : [`Stays blocked for the same request: ${others.join(", ")}.`];
    return { ...preview, sentences: [...preview.sentences, ...networks, ...stay] };
  }

  /** A later command for the same name replaces an earlier one. */
  async block({ host, kind, reason, forMs }: Order, actor: Actor): Promise<Block> {
    const sender = await this.#senderFor({ host, kind });
    const exempt = sender.kind === "address" ? exemptWithin(sender.name, this.#parts.exemptAddresses()) : undefined;
    if (exempt !== undefined)
      throw new AdministrationError(
        "refused",
        `host: ${sender.name} ${covers(exempt, sender.name) ? "belongs" : `contains ${exempt}, which belongs`} to this machine, a trusted proxy or a node of the cluster; blocking it would lock out the cluster itself.`,
        "host",
      );
    if (this.#isAllowed(sender))
      throw new AdministrationError(
        "conflict",
        `host: ${sender.name} is on the allow list, which overrides every block; remove it from the list first.`,
        "host",
      );
    const order = `${randomUUID()}/${actor.name}`;
    const until = forMs === null ? {} : { until: Date.now() + forMs };
    const isDone = (fact: RegulatorFact): boolean => fact.kind === "hostBlocked" && fact.by === order;
    await this.#parts.regulator.order(order, { kind: "block", ...toOrder(sender), reason, ...until }, isDone);
    const found = (await this.show()).blocks.find((each) => isSame(each, sender));
    if (!found) throw new AdministrationError("conflict", "The block was lifted at the same time.");
    return found;
  }

  /** Adds a client or address to the allow list. Blocks no longer apply to it, but its requests are still tested. */
  async allow({ host, kind, reason, forMs }: Order, actor: Actor): Promise<AllowedSender> {
    const found = await this.#senderFor({ host, kind });
    // An IPv4 network stays on the list as it was typed.
    const sender = found.kind === "address" && /^[\d.]+\//.test(host) ? { ...found, name: host } : found;
    const others = this.#allowedNow.filter((each) => !isSame(each, sender));
    if (others.length >= ALLOWED_MAX)
      throw new AdministrationError("refused", `The allow list is full (${ALLOWED_MAX} entries); remove some first.`);
    const now = Date.now();
    const until = forMs === null ? null : new Date(now + forMs).toISOString();
    const entry = { ...sender, reason, by: actor.name, since: new Date(now).toISOString(), until };
    await this.#save([...others, entry], actor.name);
    return entry;
  }

  async disallow(named: Named, actor: Actor): Promise<Unblocked> {
    const { sender, rest, stays } = await this.#planDisallow(named);
    await this.#save(rest, actor.name);
    return { confirmedBy: [this.#parts.regulator.name], lifted: [sender], stays };
  }

  /** What {@link disallow} would do. */
  async previewDisallow(named: Named): Promise<Pick<DecisionPreview, "sentences">> {
    const names = (await this.#planDisallow(named)).stays.map(({ kind, name }) => `${kind} ${name}`);
    return {
      sentences: [
        names.length === 0 ? "No block takes effect because of this." : `Blocked again at once: ${names.join(", ")}.`,
      ],
    };
  }

  /** `stays`: who is blocked once the entry is gone, by a block of its own or of a network around it. */
  async #planDisallow(named: Named): Promise<{ sender: SenderName; rest: AllowedSender[]; stays: SenderName[] }> {
    const allowed = this.#allowedNow;
    const sender = chooseSender(allowed, named, "on the allow list");
    const rest = allowed.filter((each) => !isSame(each, sender));
    const rows = await this.rows();
    const inNetwork = networksAround(sender, rows).length > 0 ? [sender] : [];
    const reached = [...rows.map(senderOf).filter((each) => isCoveredBy([sender], each)), ...inNetwork];
    return { sender, rest, stays: distinct(reached).filter((each) => !isCoveredBy(rest, each)) };
  }

  /** Resolves when the regulator has applied it: the reply to a later query shows that the configuration arrived. */
  async #save(allowed: readonly AllowedSender[], by: string): Promise<void> {
    const { database, regulator } = this.#parts;
    await database.answering((store) => store.settings.set(SETTING, allowed, by, new Date()));
    this.#allowed = allowed;
    regulator.configure();
    await regulator.readLog("L3", 0).catch(() => undefined);
  }

  /** Resolves a sender that may be unseen: an address by its form, an end user by its prefix, else a known client. */
  async #senderFor({ host, kind }: Named): Promise<SenderName> {
    const range = kind === "client" ? undefined : parseRange(host);
    if (range !== undefined) return { kind: "address", name: range };
    if (kind === "address")
      throw new AdministrationError(
        "invalid",
        "host: expected an IP address, or a network such as 192.0.2.0/24.",
        "host",
      );
    if (isUserPrincipal(host)) return { kind: "client", name: host };
    const anonymous = anonymousName(host);
    if (anonymous !== undefined) return { kind: "client", name: anonymous };
    const clients = await this.#parts.database.answering((store) => store.clients.list());
    if (clients.some(({ name, revokedAt }) => name === host && revokedAt === null))
      return { kind: "client", name: host };
    throw new AdministrationError("not-found", `host: ${host} is not an address, and no client has this name.`, "host");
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

/** The other names that are blocked because of this one's requests. */
function blockedWith(sender: SenderName, rows: readonly BlockRow[]): SenderName[] {
  const isOwn = (row: BlockRow): boolean => isSame(senderOf(row), sender);
  const causes = new Set(rows.filter(isOwn).flatMap(({ requestId }) => requestId ?? []));
  return distinct(rows.filter((row) => !isOwn(row) && causes.has(row.requestId ?? "")).map(senderOf));
}

const isCoveredBy = (entries: readonly SenderName[], { kind, name }: SenderName): boolean =>
  entries.some((entry) => entry.kind === kind && (kind === "client" ? entry.name === name : covers(entry.name, name)));

const networksAround = ({ kind, name }: SenderName, rows: readonly BlockRow[]): SenderName[] =>
  distinct(
    rows
      .map(senderOf)
      .filter(
        (other) =>
          kind === "address" &&
          other.kind === kind &&
          normaliseRange(other.name) !== normaliseRange(name) &&
          covers(other.name, name),
      ),
  );

/** The canonical form of an address or network; undefined if the text does not begin with an address. */
export function parseRange(text: string): string | undefined {
  const [written = "", bits, ...rest] = text.split("/");
  const address = parseIpAddress(written);
  if (address === undefined) return undefined;
  const family = address.includes(":") ? 6 : 4;
  const [min, max] = [PREFIX_MIN[family], family === 4 ? 32 : 128];
  const isMapped = family === 4 && written.includes(":");
  if (bits !== undefined && isMapped)
    throw new AdministrationError(
      "invalid",
      "host: expected an IPv4 network in IPv4 notation, such as 192.0.2.0/24.",
      "host",
    );
  if (bits !== undefined && (rest.length > 0 || !/^\d{1,3}$/.test(bits) || Number(bits) < min || Number(bits) > max))
    throw new AdministrationError(
      "invalid",
      `host: expected a prefix length from ${min} to ${max} for IPv${family}.`,
      "host",
    );
  return normaliseRange(bits === undefined ? address : `${address}/${bits}`);
}

/** The anonymous principal that the text names, as it is listed; undefined for any other text. */
function anonymousName(text: string): string | undefined {
  const address = parseIpAddress(anonymousAddressOf(text)?.replace(/\/64$/, "") ?? "");
  return address === undefined ? undefined : anonymousPrincipal(normaliseAddress(address));
}

const distinct = (senders: readonly SenderName[]): SenderName[] =>
  senders.filter((sender, index) => senders.findIndex((other) => isSame(other, sender)) === index);

/** Picks the sender that the name refers to. If a client is named like an address, the kind must be specified. */
export function chooseSender(among: readonly SenderName[], { host, kind }: Named, state: string): SenderName {
  const range = normaliseRange(parseIpAddress(host) ?? host);
  const isMatch = (sender: SenderName): boolean =>
    (kind === undefined || kind === sender.kind) &&
    (sender.name === host ||
      (sender.kind === "address" ? normaliseRange(sender.name) === range : sender.name === anonymousName(host)));
  const matching = distinct(among.filter(isMatch).map(nameOnly));
  const [found, other] = matching.some(({ name }) => name === host)
    ? matching.filter(({ name }) => name === host)
    : matching;
  if (!found) throw new AdministrationError("not-found", `host: nothing with this name is ${state}.`, "host");
  if (other)
    throw new AdministrationError(
      "conflict",
      `host: both a client and an address with this name are ${state}; specify which one.`,
      "host",
    );
  return found;
}

/** Pure. One entry per name, newest first. A block expires with the last of its causes. */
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

/** A principal and an address that were blocked for the same request are shown as one entry. */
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
