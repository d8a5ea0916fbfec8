/**
 * The signed head of the audit log, stored outside its database, because a hash chain still verifies after its newest
 * entries are cut off. The file is meant to be copied: a copy on another machine detects tampering even by someone who
 * controls this one.
 */
import { createHmac } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import type { AuditResult, AuditRow } from "@redoubt/database";
import { openEvidenceSigner, openEvidenceVerifier } from "../../../adapters/certificates/index.ts";
import { replaceFile } from "../../../adapters/disk/replace-file.ts";
import type { RetiredKey } from "./retired-keys.ts";
import { type SignedAuditHead, signedHeadSchema } from "./types.ts";

export interface AuditHeadParts {
  readonly file: string;
  readonly cluster: string;
  /** Ed25519, in PEM. */
  readonly privateKey: string;
  readonly retiredKeys?: () => readonly RetiredKey[];
}

const textOf = ({ cluster, entry, hash, at }: Omit<SignedAuditHead, "signature">): Buffer =>
  Buffer.from(JSON.stringify(["redoubt audit head 1", cluster, entry, hash, at]));

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

/** What the seal of an entry's result covers. */
export const sealedFields = (
  { hash }: AuditRow,
  { outcome, summary, error }: Omit<AuditResult, "seal">,
): (string | null)[] => [hex(hash), outcome, summary, error];

export class AuditHead {
  readonly #parts: AuditHeadParts;

  constructor(parts: AuditHeadParts) {
    this.#parts = parts;
  }

  /** The caller must have checked that the log extends the previously signed head. */
  sign(entry: number, hash: string, at: Date): void {
    const { file, cluster, privateKey } = this.#parts;
    const head = { cluster, entry, hash, at: at.toISOString() };
    const signature = openEvidenceSigner(privateKey)(textOf(head)).toString("hex");
    replaceFile(file, `${JSON.stringify({ ...head, signature })}\n`);
  }

  /** Undefined if there is no head yet; `forged` if the file was not written by {@link sign}. */
  read(): SignedAuditHead | "forged" | undefined {
    const { file } = this.#parts;
    if (!existsSync(file)) return undefined;
    try {
      const head = signedHeadSchema.parse(JSON.parse(readFileSync(file, "utf8")));
      return this.isSigned(head) ? head : "forged";
    } catch {
      return "forged";
    }
  }

  /** Authenticates what is added to an entry after its hash was computed. */
  seal(fields: readonly (string | null)[], privateKey = this.#parts.privateKey): Buffer {
    return createHmac("sha256", privateKey)
      .update(JSON.stringify(["redoubt audit result 1", ...fields]))
      .digest();
  }

  /** @param at the time of the entry */
  isSealed(fields: readonly (string | null)[], seal: Uint8Array, at: Date): boolean {
    return this.#isOfValidKey(at, (key) => this.seal(fields, key).equals(seal));
  }

  isSigned({ signature, ...head }: SignedAuditHead): boolean {
    const isOf = (key: string): boolean =>
      openEvidenceVerifier(key)?.(textOf(head), Buffer.from(signature, "hex")) ?? false;
    return head.cluster === this.#parts.cluster && this.#isOfValidKey(new Date(head.at), isOf);
  }

  #isOfValidKey(at: Date, isOf: (privateKey: string) => boolean): boolean {
    const { privateKey, retiredKeys = () => [] } = this.#parts;
    const wasValid = ({ until }: RetiredKey): boolean => until === null || at.getTime() <= until;
    return isOf(privateKey) || retiredKeys().some((key) => wasValid(key) && isOf(key.privateKey));
  }
}
