/**
 * The audit log of administrators' actions. Each entry is hash-chained to the previous one (I12), and the log can only
 * be appended to, redacted and verified. Truncation leaves a valid chain, so to detect it, keep a head elsewhere and pass it to
 * `verify`.
 */
import type { AuditResult, Prisma } from "../../generated/manager/client.ts";
import { type AuditEntryInput, type AuditRow, auditFault, auditHash, emptyHash, isEqual } from "./audit-chain.ts";
import { lockForTransaction } from "../locks.ts";
import { Repository } from "../repository.ts";
import { indexedLengthMax, storableText } from "../storable.ts";

const pageSize = 1_000;
const resultLengthMax = 2_000;

/** Where the chain ends; sequence 0 and zeros while it is empty. */
export interface AuditHead {
  readonly sequence: bigint;
  readonly hash: Uint8Array;
}

type Link = Pick<AuditRow, "sequence" | "hash">;
const beginning: Link = { sequence: 0n, hash: emptyHash };

export interface AuditVerification {
  readonly intact: boolean;
  /** Entries that were checked and fit the chain. */
  readonly entries: number;
  /** First entry that is missing, changed or out of place; null when none is. */
  readonly firstBad: bigint | null;
  readonly sentence: string;
  readonly head: AuditHead;
}

export type { AuditResult };
export type AuditRowWithResult = AuditRow & { readonly result: AuditResult | null };

/** An undefined field matches everything. */
export interface AuditSearch {
  /** An entry without a result counts as "unknown". */
  readonly outcome?: string | undefined;
  /** Matches anywhere in the entry, ignoring case. */
  readonly text?: string | undefined;
  readonly actor?: string | undefined;
  /** A subject with all its verbs, or one verb of it. */
  readonly action?: string | undefined;
  readonly from?: Date | undefined;
  /** Exclusive upper bound. */
  readonly to?: Date | undefined;
}

const searched = ["actor", "action", "subject", "reason", "detail"] as const;

function whereOf({ text, actor, action, outcome, from, to }: AuditSearch): Prisma.AuditEntryWhereInput {
  // Escapes LIKE wildcards, so that they match literally.
  const contains = (part: string) => ({
    contains: storableText(part).replace(/[\\%_]/g, "\\$&"),
    mode: "insensitive" as const,
  });
  return {
    AND: [
      text === undefined
        ? {}
        : { OR: [...searched.map((field) => ({ [field]: contains(text) })), { result: { summary: contains(text) } }] },
      outcome === undefined
        ? {}
        : { OR: [{ result: { outcome } }, ...(outcome === "unknown" ? [{ result: null }] : [])] },
      actor === undefined ? {} : { actor: contains(actor) },
      action === undefined ? {} : { OR: [{ action }, { action: { startsWith: `${action}.` } }] },
      { at: { gte: from, lt: to } },
    ],
  };
}

/** Gets the strings as stored. */
type Seal = (stored: Omit<AuditResult, "seal">) => Uint8Array;
/** The hash of an entry's fields after an authentic redaction; undefined if there was none. */
type RedactedHash = (sequence: bigint) => Promise<Uint8Array | undefined>;

async function appendIn(transaction: Prisma.TransactionClient, input: AuditEntryInput): Promise<AuditRow> {
  await lockForTransaction(transaction, "audit");
  const last = await transaction.auditEntry.findFirst({ orderBy: { sequence: "desc" } });
  const unhashed = {
    sequence: (last?.sequence ?? 0n) + 1n,
    at: input.at,
    actor: storableText(input.actor, indexedLengthMax),
    role: storableText(input.role),
    via: storableText(input.via),
    action: storableText(input.action),
    subject: storableText(input.subject, indexedLengthMax),
    reason: input.reason === null ? null : storableText(input.reason),
    detail: storableText(input.detail),
    previousHash: last?.hash ?? emptyHash,
  };
  return transaction.auditEntry.create({ data: { ...unhashed, hash: auditHash(unhashed) } });
}

async function setResultIn(client: Prisma.TransactionClient, result: Omit<AuditResult, "seal">, seal: Seal) {
  const { sequence, summary, error } = result;
  const stored = {
    ...result,
    summary: storableText(summary, resultLengthMax),
    error: error && storableText(error, resultLengthMax),
  };
  const data = { ...stored, seal: new Uint8Array(seal(stored)) };
  await client.auditResult.upsert({ where: { sequence }, create: data, update: data });
}

export class AuditRepository extends Repository {
  /** Resolves when the entry is durable; on an error the action it records must not happen. */
  append(input: AuditEntryInput): Promise<AuditRow> {
    return this.client.$transaction((transaction) => appendIn(transaction, input));
  }

  /** Records or replaces the outcome of an entry's action. */
  setResult(result: Omit<AuditResult, "seal">, seal: Seal): Promise<void> {
    return setResultIn(this.client, result, seal);
  }

  /** Replaces the subjects, details and results of these entries, together with appending the entry that vouches for it. */
  async redact(
    rows: readonly AuditRowWithResult[],
    { summary, ...input }: AuditEntryInput & { readonly summary: string },
    sealOf: (entry: AuditRow) => Seal,
  ): Promise<void> {
    await this.client.$transaction(async (transaction) => {
      for (const { sequence, subject, detail, result } of rows) {
        await transaction.auditEntry.update({ where: { sequence }, data: { subject, detail } });
        if (result) await transaction.auditResult.update({ where: { sequence }, data: result });
      }
      const entry = await appendIn(transaction, input);
      const result = { sequence: entry.sequence, outcome: "succeeded", summary, error: null };
      await setResultIn(transaction, result, sealOf(entry));
    });
  }

  /** Newest first, older than `before` when given. */
  async list({
    limit,
    before,
    ...search
  }: AuditSearch & { limit: number; before?: bigint | undefined }): Promise<AuditRowWithResult[]> {
    return this.client.auditEntry.findMany({
      where: { ...whereOf(search), sequence: { lt: before } },
      orderBy: { sequence: "desc" },
      take: limit,
      include: { result: true },
    });
  }

  async count(search: AuditSearch = {}): Promise<number> {
    return this.client.auditEntry.count({ where: whereOf(search) });
  }

  async head(): Promise<AuditHead> {
    const last = await this.client.auditEntry.findFirst({ orderBy: { sequence: "desc" } });
    return { sequence: last?.sequence ?? 0n, hash: last?.hash ?? emptyHash };
  }

  /** Checks every entry from the first, and that the chain still holds `known`, a head seen earlier. */
  verify(known?: AuditHead, redacted?: RedactedHash): Promise<AuditVerification> {
    return this.#follow(beginning, redacted, known);
  }

  /** The current head if the chain extends the earlier head `known`; otherwise undefined. */
  async endAfter(known: AuditHead = beginning, redacted?: RedactedHash): Promise<AuditHead | undefined> {
    const { sequence, hash } = known;
    const row = sequence === 0n ? beginning : await this.client.auditEntry.findUnique({ where: { sequence } });
    if (row === null || !isEqual(row.hash, hash)) return undefined;
    const { intact, head } = await this.#follow(row, redacted);
    return intact ? head : undefined;
  }

  async #follow(from: Link, redacted?: RedactedHash, known?: AuditHead): Promise<AuditVerification> {
    let previous = from;
    for (;;) {
      const rows = await this.client.auditEntry.findMany({
        where: { sequence: { gt: previous.sequence } },
        orderBy: { sequence: "asc" },
        take: pageSize,
      });
      for (const row of rows) {
        const broken = auditFault(previous, row) && auditFault(previous, row, await redacted?.(row.sequence));
        const fault = broken ?? headFault(row, known);
        if (fault !== undefined) return bad(previous, fault);
        previous = row;
      }
      if (rows.length < pageSize) break;
    }
    if (known !== undefined && known.sequence > previous.sequence) {
      return bad(previous, `the log ends with entry ${previous.sequence}, but entry ${known.sequence} was seen before`);
    }
    const entries = Number(previous.sequence);
    return { intact: true, entries, firstBad: null, sentence: `all ${entries} entries are intact`, head: previous };
  }
}

function headFault(row: AuditRow, known: AuditHead | undefined): string | undefined {
  if (known?.sequence !== row.sequence || isEqual(known.hash, row.hash)) return undefined;
  return `entry ${row.sequence} is not the one that was seen before`;
}

function bad(lastGood: AuditHead, sentence: string): AuditVerification {
  const entries = Number(lastGood.sequence);
  return { intact: false, entries, firstBad: lastGood.sequence + 1n, sentence, head: lastGood };
}
