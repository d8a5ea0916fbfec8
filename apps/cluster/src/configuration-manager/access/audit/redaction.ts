/**
 * Keeps the addresses and credentials of alert channels out of the audit log, and removes those that are stored. A redacted entry keeps
 * its hash, so the chain and every signed head stay valid. A later entry lists what its fields hash to since, and counts only with a
 * sealed result, which somebody who can only write to the database cannot make.
 */
import { type AuditRow, type AuditRowWithResult, auditHash, type ManagerStore } from "@redoubt/database";
import { addressHint } from "@redoubt/delivery";
import { auditSummary } from "@redoubt/shared";
import { type AuditHead, hex, sealedFields } from "./audit-head.ts";

const REDACT = "audit.redact";
const PAGE = 100;
/** The fields of their inputs that are hidden, by action or group of actions. A gateway's URL and body may hold its key. */
const HIDDEN: Readonly<Record<string, readonly string[]>> = {
  subscriptions: ["address"],
  "senders.setSms": ["url", "body"],
  "silences.add": [],
};
const ADDRESS = /^(https?:\/\/\S+|("[^"]+"|[^\s\u2026]+)@\S+|\+\d+)$/i;

export const entriesText = (count: number): string => (count === 1 ? "1 entry" : `${count} entries`);

type Described = Pick<AuditRow, "action" | "subject" | "detail">;

export function withoutChannelSecrets({ action, subject, detail }: Described): Pick<AuditRow, "subject" | "detail"> {
  const fields = Object.entries(HIDDEN).find(([name]) => `${action}.`.startsWith(`${name}.`))?.[1];
  if (fields === undefined) return { subject, detail };
  // The subject of a hand-over is a user.
  const isAddress = action !== "subscriptions.handOver" && ADDRESS.test(subject);
  const names = [...fields, ...(isAddress ? ["about"] : [])].join("|");
  // A detail that was truncated is no JSON.
  const values = new RegExp(`"(${names})":"(?:[^"\\\\]|\\\\.?)*("|$)`, "g");
  return { subject: isAddress ? addressHint(subject) : subject, detail: detail.replace(values, '"$1":"•••"') };
}

async function* entriesOf({ audit }: ManagerStore, action: string): AsyncGenerator<AuditRowWithResult[]> {
  for (let before: bigint | undefined; ;) {
    const rows = await audit.list({ limit: PAGE, before, action });
    yield rows;
    if (rows.length < PAGE) return;
    before = rows.at(-1)?.sequence;
  }
}

export const hasSealedResult = (row: AuditRowWithResult, head: AuditHead): boolean =>
  row.result !== null && head.isSealed(sealedFields(row, row.result), row.result.seal, row.at);

/** What was tampered with before is redacted too, but nothing vouches for it, so it still fails verification. */
export async function redactStored(store: ManagerStore, head: AuditHead): Promise<void> {
  const sealOf = (entry: AuditRow) => (result: Parameters<typeof sealedFields>[1]) =>
    head.seal(sealedFields(entry, result));
  for (const action of Object.keys(HIDDEN))
    for await (const rows of entriesOf(store, action)) {
      const hashes: Record<string, string> = {};
      const redacted = rows.flatMap((row): AuditRowWithResult[] => {
        const clean = { ...row, ...withoutChannelSecrets(row) };
        if (clean.subject === row.subject && clean.detail === row.detail) return [];
        if (hex(auditHash(row)) === hex(row.hash)) hashes[String(row.sequence)] = hex(auditHash(clean));
        if (row.result === null) return [clean];
        const error = row.result.error?.replaceAll(row.subject, clean.subject) ?? null;
        const result = { ...row.result, summary: auditSummary(clean), error };
        const seal = hasSealedResult(row, head) ? new Uint8Array(sealOf(row)(result)) : result.seal;
        return [{ ...clean, result: { ...result, seal } }];
      });
      if (redacted.length === 0) continue;
      const subject = entriesText(redacted.length);
      const summary = `Remove the addresses of alert channels from ${subject}: ${redacted
        .map(({ sequence }) => sequence)
        .reverse()
        .join(", ")}`;
      const entry = { actor: "manager", role: "", via: "local", action: REDACT, subject, reason: null, summary };
      await store.audit.redact(redacted, { ...entry, at: new Date(), detail: JSON.stringify(hashes) }, sealOf);
    }
}

/** The authentic redactions, for one pass over the log. They are read only if an entry does not match its hash. */
export class Redactions {
  readonly #store: ManagerStore;
  readonly #head: AuditHead;
  #hashes: Map<string, string> | undefined;

  constructor(store: ManagerStore, head: AuditHead) {
    this.#store = store;
    this.#head = head;
  }

  get count(): number {
    return this.#hashes?.size ?? 0;
  }

  readonly hashOf = async (sequence: bigint): Promise<Uint8Array | undefined> => {
    this.#hashes ??= await this.#read();
    const hash = this.#hashes.get(String(sequence));
    return hash === undefined ? undefined : Buffer.from(hash, "hex");
  };

  async #read(): Promise<Map<string, string>> {
    const hashes: [string, string][] = [];
    for await (const rows of entriesOf(this.#store, REDACT))
      for (const row of rows)
        if (hex(auditHash(row)) === hex(row.hash) && hasSealedResult(row, this.#head))
          hashes.push(...Object.entries<string>(JSON.parse(row.detail)));
    return new Map(hashes);
  }
}
