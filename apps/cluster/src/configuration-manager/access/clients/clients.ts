/**
 * Clients of the protected service. A key is generated here, shown once and stored as a hash. The regulator has the
 * hash before the key is shown.
 */
import { createHash, randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ManagerOpening } from "@redoubt/database";
import type { Digest } from "@redoubt/shared";
import type { Logger } from "pino";
import { z } from "zod";
import { replaceFile } from "../../../adapters/disk/replace-file.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { Blocks } from "../../quarantine/blocks/blocks.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { ClientAccount } from "./types.ts";

/** The longest delay that a Node.js timer supports. */
const TIMER_MAX_MS = 2 ** 31 - 1;

export const newClientKey = (): string => `rk_${randomBytes(32).toString("base64url")}`;
export const hashOfKey = (key: string): Digest => createHash("sha256").update(key).digest("hex") as Digest;

/** Rotated keys that stay valid for a grace period, so that clients need not all switch at once. */
const formerKeysSchema = z.array(z.object({ client: z.string(), keyHash: z.string(), until: z.number() }));
type FormerKey = z.infer<typeof formerKeysSchema>[number];
const SETTING = "clients.formerKeys";
/** By client: when its key was last rotated without a grace period, as one does with a leaked key. */
const REVOCATIONS = "clients.keysRevokedAt";
const revocationsSchema = z.array(z.tuple([z.string(), z.number()]));

interface ClientsServer {
  readonly layout: { readonly secrets: string };
  readonly log: Pick<Logger, "warn">;
}

export class Clients {
  readonly #database: ManagerDatabase;
  readonly #regulator: RegulatorLink;
  readonly #blocks: Blocks;
  readonly #server: ClientsServer;
  #formerKeys: readonly FormerKey[] = [];
  #keysRevokedAt = new Map<string, number>();
  #timer: NodeJS.Timeout | undefined;

  constructor(database: ManagerDatabase, regulator: RegulatorLink, blocks: Blocks, server: ClientsServer) {
    this.#server = server;
    this.#database = database;
    this.#regulator = regulator;
    this.#blocks = blocks;
  }

  /** Sends the authorized clients to the regulator. */
  open({ clients, settings }: Pick<ManagerOpening, "clients" | "settings">): void {
    const former = formerKeysSchema.safeParse(settings.get(SETTING));
    this.#formerKeys = former.success ? former.data : [];
    this.#keysRevokedAt = new Map(revocationsSchema.safeParse(settings.get(REVOCATIONS)).data);
    this.#configureRegulator(clients);
  }

  async list(): Promise<ClientAccount[]> {
    const [clients, { blocks }] = await Promise.all([
      this.#database.answering((store) => store.clients.list()),
      this.#blocks.show(),
    ]);
    const keptOut = blocks.filter(({ kind, isAllowed }) => kind === "client" && !isAllowed);
    const blocked = new Set(keptOut.map(({ name }) => name));
    return clients.map((client) => ({
      client: client.name,
      roles: client.roles,
      createdAt: client.createdAt.toISOString(),
      createdBy: client.createdBy,
      lastSeenAt: client.lastSeenAt?.toISOString() ?? null,
      revokedAt: client.revokedAt?.toISOString() ?? null,
      previousKeyUntil: client.revokedAt === null ? this.#previousKeyUntil(client.name) : null,
      blocked: blocked.has(client.id),
    }));
  }

  keyRevokedAt(client: string): number | undefined {
    return this.#keysRevokedAt.get(client);
  }

  #previousKeyUntil(name: string): string | null {
    const former = this.#formerKeys.find(({ client, until }) => client === name && until > Date.now());
    return former === undefined ? null : new Date(former.until).toISOString();
  }

  /** The key is returned only here. */
  async add(name: string, roles: readonly string[], actor: Actor): Promise<{ client: string; key: string }> {
    const key = newClientKey();
    const row = { id: name, name, keyHash: hashOfKey(key), roles, createdBy: actor.name, createdAt: new Date() };
    const added = await this.#database.answering((store) => store.clients.add(row));
    if (!added.ok)
      throw new AdministrationError(
        "conflict",
        `The name ${name} is taken. Client names cannot be reused, even after revocation.`,
        "client",
      );
    await this.#change();
    return { client: name, key };
  }

  /**
   * Replaces an existing client's key.
   * @param keepMs how long the old key stays valid
   */
  async rotate(
    name: string,
    keepMs: number,
    actor: Actor,
  ): Promise<{ client: string; key: string; endedGraceUntil?: string }> {
    const key = newClientKey();
    const now = Date.now();
    const before = await this.#database.answering((store) => store.clients.changeKey(name, hashOfKey(key)));
    if (before === undefined)
      throw new AdministrationError("not-found", `There is no active client named ${name}.`, "client");
    const endedGraceUntil = this.#previousKeyUntil(name);
    // A key may be rotated again because it leaked, so this also invalidates all older keys.
    const others = this.#formerKeys.filter(({ client, until }) => client !== name && until > now);
    this.#formerKeys = keepMs > 0 ? [...others, { client: name, keyHash: before, until: now + keepMs }] : others;
    const former = this.#formerKeys;
    await this.#database.answering((store) => store.settings.set(SETTING, former, actor.name, new Date(now)));
    await this.#change();
    if (keepMs === 0) {
      this.#keysRevokedAt.set(name, Date.now());
      void this.#database.persistently((store) =>
        store.settings.set(REVOCATIONS, [...this.#keysRevokedAt], actor.name, new Date()),
      );
    }
    try {
      replaceDefaultKey(join(this.#server.layout.secrets, "client-key"), (kept) => hashOfKey(kept) === before, key);
    } catch (error) {
      // The caller must still get the new key: the old one no longer works.
      this.#server.log.warn({ error: String(error) }, "secrets/client-key could not be updated");
    }
    return { client: name, key, ...(endedGraceUntil !== null && { endedGraceUntil }) };
  }

  /** Rejects unless the regulator has confirmed that the key is refused. */
  async revoke(name: string): Promise<void> {
    const revoked = await this.#database.answering((store) => store.clients.revoke(name, new Date()));
    if (!revoked) throw new AdministrationError("not-found", `There is no active client named ${name}.`, "client");
    if (await this.#change()) return;
    throw new AdministrationError(
      "unavailable",
      `The revocation of ${name} is saved, but the traffic regulator does not answer. It may accept the key until the manager reaches it; check redoubt status.`,
    );
  }

  /** Resolves with whether the regulator has applied the change, so that it is in effect before the caller is answered. */
  async #change(): Promise<boolean> {
    const clients = await this.#database.answering((store) => store.clients.list());
    this.#configureRegulator(clients.filter(({ revokedAt }) => revokedAt === null));
    // Messages on a link are ordered, so the reply to this query shows that the configuration has arrived.
    return this.#regulator.readLog("L3", 0).then(
      () => true,
      () => false,
    );
  }

  /** @param clients the authorized clients */
  #configureRegulator(clients: ManagerOpening["clients"]): void {
    const now = Date.now();
    const former = this.#formerKeys.filter(({ until }) => until > now);
    this.#regulator.setClients(
      clients.flatMap(({ id, name, keyHash, roles }) =>
        [...former.filter(({ client }) => client === name).map((old) => old.keyHash), keyHash].map((hash) => ({
          id,
          name,
          keyHash: hash as Digest,
          roles,
        })),
      ),
    );
    clearTimeout(this.#timer);
    if (former.length === 0) return;
    const nextEnd = Math.min(TIMER_MAX_MS, ...former.map(({ until }) => until - now));
    this.#timer = setTimeout(() => void this.#change().catch(() => undefined), nextEnd).unref();
  }
}

/** `redoubt up` prints the default client's key from a file. Replaces it only if it is the one that was rotated. */
function replaceDefaultKey(file: string, isRotated: (key: string) => boolean, key: string): void {
  if (!existsSync(file) || !isRotated(readFileSync(file, "utf8").trim())) return;
  replaceFile(file, `${key}\n`, { mode: 0o600 });
}
