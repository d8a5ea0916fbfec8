/**
 * Runs each administrative change at most once for each caller and key. The key is claimed in the database before the change
 * begins, so the next manager does not repeat a change that this one was killed in.
 *
 * Inputs hold passwords, and replies hold new keys. What is stored is therefore encrypted with a secret of the cluster and
 * the idempotency key, which only the caller keeps. Not even a whole backup opens it.
 */
import { createHash } from "node:crypto";
import { canonicalJson } from "@redoubt/shared";
import superjson from "superjson";
import { AdministrationError } from "../../api/actor.ts";
import type { ChangeOutcome, IdempotencyKeyStore, KeyedChange } from "../../api/idempotency.ts";
import { StateSeal } from "../../replication/failover/sealed-state.ts";
import type { ManagerDatabase } from "../../storage/database.ts";

/** How long the idempotency key of an administrative change is remembered. @limit Administration */
export const ADMINISTRATION_KEY_KEPT_MS = 24 * 3_600_000;
/** Idempotency keys that are remembered for each user or token. The oldest is forgotten. @limit Administration */
export const ADMINISTRATION_KEYS_MAX = 1_000;
/** Reply that is kept for an idempotency key. A repeat of a change with a longer one is refused. @limit Administration */
export const KEPT_REPLY_BYTES_MAX = 64 * 1024;

const conflict = (message: string): ChangeOutcome => ({ ok: false, code: "CONFLICT", message, fields: [] });

const INTERRUPTED = conflict(
  "The manager was interrupted during this change, so it may or may not have taken effect. Check before you repeat it.",
);
const TOO_LONG = conflict("This change was made already, but its reply was too long to keep.");
const UNREADABLE = conflict(
  "This idempotency key was used before the cluster's secrets were rotated. The audit log has the outcome.",
);

interface Kept<Outcome = ChangeOutcome> {
  /** The hash of the procedure and its input. */
  readonly call: string;
  readonly outcome: Outcome;
}

const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");

function outcomeFor<Outcome>(call: string, kept: Kept<Outcome>): Outcome {
  if (kept.call === call) return kept.outcome;
  throw new AdministrationError("invalid", "Idempotency-Key: it was used for another change; send a new key.");
}

export class IdempotencyKeys implements IdempotencyKeyStore {
  readonly #database: Pick<ManagerDatabase, "answering">;
  readonly #secret: string;
  readonly #running = new Map<string, Kept<Promise<ChangeOutcome>>>();

  /** @param secret is the same for all managers */
  constructor(database: Pick<ManagerDatabase, "answering">, secret: string) {
    this.#database = database;
    this.#secret = secret;
  }

  async once({ actor, key, path, input }: KeyedChange, run: () => Promise<ChangeOutcome>): Promise<ChangeOutcome> {
    const owner = `${actor.via} ${actor.name}`;
    const call = sha256(canonicalJson([path, input]));
    const name = canonicalJson([owner, key]);
    const running = this.#running.get(name);
    if (running) return outcomeFor(call, running);
    const outcome = this.#claimAndRun(owner, key, call, run).finally(() => this.#running.delete(name));
    this.#running.set(name, { call, outcome });
    return outcome;
  }

  async #claimAndRun(actor: string, key: string, call: string, run: () => Promise<ChangeOutcome>) {
    const id = { actor, keyHash: sha256(key) };
    const seal = new StateSeal(`${this.#secret} ${key}`);
    const sealed = (outcome: ChangeOutcome) => new Uint8Array(seal.seal(actor, superjson.stringify({ call, outcome })));
    const [claim, now] = [sealed(INTERRUPTED), new Date()];
    const kept = { since: new Date(now.getTime() - ADMINISTRATION_KEY_KEPT_MS), countMax: ADMINISTRATION_KEYS_MAX };
    const earlier = await this.#database.answering((store) => store.idempotencyKeys.claim(id, claim, now, kept));
    if (earlier) return outcomeFor(call, opened(seal, actor, earlier) ?? { call, outcome: UNREADABLE });
    const outcome = await run();
    const whole = sealed(outcome);
    const result = whole.length > KEPT_REPLY_BYTES_MAX && outcome.ok ? sealed(TOO_LONG) : whole;
    // If this fails, the claim stays, and the caller still gets the answer.
    await this.#database.answering((store) => store.idempotencyKeys.update(id, result)).catch(() => undefined);
    return outcome;
  }
}

function opened(seal: StateSeal, actor: string, sealed: Uint8Array): Kept | undefined {
  try {
    return superjson.parse<Kept>(seal.open(actor, Buffer.from(sealed)));
  } catch {
    return undefined;
  }
}
