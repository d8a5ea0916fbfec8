/** The audit log: an entry is durable before the action it records may begin (I12). */
import type { AuditRow, AuditRowWithResult, AuditSearch } from "@redoubt/database";
import { auditSummary } from "@redoubt/shared";
import {
  AdministrationError,
  type AuditCompletion,
  auditOutcomes,
  type AuditRecord,
  type AuditTrail,
  completionOf,
  type OpenEntry,
  UnconfirmedOrder,
} from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { csvOf } from "./audit-export.ts";
import { type AuditHead, hex, sealedFields } from "./audit-head.ts";
import { entriesText, hasSealedResult, Redactions, redactStored, withoutChannelSecrets } from "./redaction.ts";
import { type SubjectName, withName } from "./subject-names.ts";
import type { AuditEntry, AuditExport, AuditFilter, AuditPage, AuditVerification, SignedAuditHead } from "./types.ts";

const DAMAGED_HEAD =
  "audit-head.json in the data folder was changed or damaged; verify against a copy of it, then remove it";
const EXPORTED_MAX = 100_000;
const EXPORT_PAGE = 1_000;

/** For an action that no procedure audits: records it, runs it, and records how it ended. */
export async function audited<Answer>(
  log: AuditTrail,
  record: AuditRecord,
  act: () => Promise<Answer>,
): Promise<Answer> {
  const entry = await log.append(record);
  try {
    const answer = await act();
    await entry.finish({ outcome: "succeeded" });
    return answer;
  } catch (error) {
    await entry.finish(completionOf(error));
    throw error;
  }
}

type AuditParts = BaseParts<"database" | "feed">;

const REDACTED = "audit.redacted";

export class AuditLog {
  readonly #parts: AuditParts;

  readonly #head: AuditHead;
  readonly #recorded: () => Promise<void>;
  #signing: Promise<void> = Promise.resolve();
  #nameOf: SubjectName = async () => undefined;

  /** @param recorded resolves when this host has recorded the database's changes so far */
  constructor(parts: AuditParts, head: AuditHead, recorded: () => Promise<void> = async () => undefined) {
    this.#recorded = recorded;
    this.#parts = parts;
    this.#head = head;
  }

  /** The subjects are known only once the administration API exists, which needs this log. */
  nameSubjects(nameOf: SubjectName): void {
    this.#nameOf = nameOf;
  }

  /** Removes the addresses of alert channels that formats up to 17 recorded. That needs the log's key, which SQL lacks. */
  async redact(): Promise<void> {
    await this.#parts.database.persistently(async (store) => {
      if (await store.settings.get(REDACTED)) return;
      await redactStored(store, this.#head);
      await store.settings.set(REDACTED, true, "manager", new Date());
    });
    await this.#signEnd();
  }

  /** Resolves when the entry is durable; a rejection means that the change must not happen. */
  async append(record: AuditRecord): Promise<OpenEntry> {
    const { actor, action, reason, at = new Date() } = record;
    const { subject, detail } = withoutChannelSecrets(record);
    // Before the action, which may remove its subject.
    const name = await this.#nameOf(action, subject);
    const { database, feed } = this.#parts;
    const row = await database.answering((store) =>
      store.audit.append({
        at,
        actor: actor.name,
        role: actor.role,
        via: actor.via,
        action,
        subject,
        reason,
        detail,
      }),
    );
    const summaryOf = (summary = record.summary ?? auditSummary(row)): string => withName(summary, subject, name);
    const finish = (completion: AuditCompletion): Promise<void> =>
      this.#setResult(row, completion, summaryOf(completion.summary)).catch(() => undefined);
    if (record.outcome !== undefined || record.summary !== undefined || name !== undefined)
      await finish({ outcome: record.outcome ?? "unknown" });
    void this.#signEnd();
    void feed.record({
      kind: "audit.appended",
      severity: "info",
      entry: Number(row.sequence),
      actor: actor.name.slice(0, 200),
      action,
      subject: subject.slice(0, 200) || "cluster",
      summary: summaryOf().slice(0, 500),
    });
    const confirm = (): Promise<void> =>
      this.#recorded().catch(() => {
        throw new UnconfirmedOrder("The change was made, but the database failed before it was confirmed. Check it.");
      });
    return { finish, confirm };
  }

  async #setResult(row: AuditRow, { outcome, error }: AuditCompletion, summary: string): Promise<void> {
    const result = { sequence: row.sequence, outcome, summary, error: error ?? null };
    await this.#parts.database.answering((store) =>
      store.audit.setResult(result, (stored) => this.#head.seal(sealedFields(row, stored))),
    );
  }

  /** The oldest entry whose result this cluster did not write. */
  async #firstAlteredResult(): Promise<number | null> {
    let altered: number | null = null;
    for (let before: bigint | undefined; ;) {
      const rows = await this.#parts.database.answering((store) => store.audit.list({ limit: EXPORT_PAGE, before }));
      for (const row of rows) if (row.result && !hasSealedResult(row, this.#head)) altered = Number(row.sequence);
      if (rows.length < EXPORT_PAGE) return altered;
      before = rows.at(-1)?.sequence;
    }
  }

  /**
   * Signs the head, one call at a time, and only if the log extends the previous head: a truncated log keeps the
   * signature that exposes it. A failed write blocks nothing; verification then reports the older time.
   */
  #signEnd(): Promise<void> {
    const work = async () => {
      const known = this.#head.read();
      if (known === "forged") return;
      const end = await this.#parts.database.answering((store) =>
        store.audit.endAfter(known && endIn(known), new Redactions(store, this.#head).hashOf),
      );
      if (end === undefined || Number(end.sequence) <= (known?.entry ?? 0)) return;
      // The head must not name an entry that a failover can lose.
      await this.#recorded();
      this.#head.sign(Number(end.sequence), hex(end.hash), new Date());
    };
    this.#signing = this.#signing.then(work).catch(() => undefined);
    return this.#signing;
  }

  async list({ limit, before, ...filter }: AuditFilter & { limit: number; before?: number }): Promise<AuditPage> {
    const which = whichRows(filter);
    const [rows, total] = await this.#parts.database.answering((store) =>
      Promise.all([
        store.audit.list({ limit, before: before === undefined ? undefined : BigInt(before), ...which }),
        store.audit.count(which),
      ]),
    );
    return { asOf: new Date().toISOString(), total, entries: rows.map(toEntry) };
  }

  /** Newest first. */
  async export({ format, ...filter }: AuditFilter & { format: "csv" | "json" }): Promise<AuditExport> {
    const which = whichRows(filter);
    const entries: AuditEntry[] = [];
    let before: bigint | undefined;
    for (;;) {
      const rows = await this.#parts.database.answering((store) =>
        store.audit.list({ limit: EXPORT_PAGE, before, ...which }),
      );
      entries.push(...rows.map(toEntry));
      before = rows.at(-1)?.sequence;
      const isWhole = rows.length < EXPORT_PAGE;
      if (!isWhole && entries.length < EXPORTED_MAX) continue;
      const text = format === "csv" ? csvOf(entries) : `${JSON.stringify(entries, null, 2)}\n`;
      return { entries: entries.length, isWhole, text };
    }
  }

  /** @param copy a signed head that was stored elsewhere; defaults to the one in the data folder */
  async verify(copy?: SignedAuditHead): Promise<AuditVerification> {
    if (copy !== undefined && !this.#head.isSigned(copy))
      throw new AdministrationError("invalid", "expected an unmodified head that this cluster signed", "head");
    const known = copy ?? this.#head.read();
    const at = new Date().toISOString();
    if (known === "forged") return { at, intact: false, entries: 0, firstBadEntry: null, sentence: DAMAGED_HEAD };
    const { intact, entries, firstBad, sentence, redacted } = await this.#parts.database.answering(async (store) => {
      const redactions = new Redactions(store, this.#head);
      return { ...(await store.audit.verify(known && endIn(known), redactions.hashOf)), redacted: redactions.count };
    });
    const altered = intact ? await this.#firstAlteredResult() : null;
    if (altered !== null) {
      const sentence = `the outcome of entry ${altered} was changed after it was written`;
      return { at, intact: false, entries: altered - 1, firstBadEntry: altered, sentence };
    }
    if (intact) await this.#signEnd();
    const signed = intact && known !== undefined ? `, and none is missing since ${known.at}` : "";
    const firstBadEntry = firstBad === null ? null : Number(firstBad);
    const note =
      intact && redacted > 0
        ? `; addresses were removed from ${entriesText(redacted)} (see the action audit.redact)`
        : "";
    return { at, intact, entries, firstBadEntry, sentence: `${sentence}${signed}${note}` };
  }
}

const endIn = ({ entry, hash }: SignedAuditHead) => ({ sequence: BigInt(entry), hash: Buffer.from(hash, "hex") });

const whichRows = ({ from, to, ...words }: AuditFilter): AuditSearch => ({
  ...words,
  from: from === undefined ? undefined : new Date(from),
  to: to === undefined ? undefined : new Date(to),
});

function toEntry(row: AuditRowWithResult): AuditEntry {
  const { sequence, at, actor, role, via, action, subject, reason, detail, previousHash, hash } = row;
  return {
    number: Number(sequence),
    at: at.toISOString(),
    actor,
    role,
    via: via === "console" || via === "token" || via === "link" ? via : "local",
    action,
    subject,
    reason,
    detail,
    previousHash: hex(previousHash),
    hash: hex(hash),
    summary: row.result?.summary ?? auditSummary(row),
    outcome: auditOutcomes.find((outcome) => outcome === row.result?.outcome) ?? "unknown",
    error: row.result?.error ?? null,
  };
}
