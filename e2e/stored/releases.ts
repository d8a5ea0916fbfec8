/** The releases whose backups are kept in `backups/`, and what each backup holds. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants, gunzipSync, gzipSync } from "node:zlib";

/** The commit of each release, and its data format. */
export const RELEASES: Readonly<Record<string, number>> = {
  "47233a7": 1,
  "742ba4d": 7,
  ff5652bd: 11,
  "740c09da": 15,
  "2d2ba435": 16,
  eaa15223: 17,
};

export const CUSTOMERS = 20;
export const BLOCKED_ADDRESS = "127.9.0.9";
/** A rule rejects deposits of this many cents. */
export const REJECTED_AMOUNT = 4_343;
/** The stored subscription names this port. Only a pod listens on the last port of a block. */
export const WEBHOOK_PORT = 23_999;

/** What the release had stored. Parts that it did not have yet are absent. */
export interface Contents {
  readonly madeAt: string;
  readonly clientKey: string;
  /** Console users, the administrator first. */
  readonly users: readonly { readonly email: string; readonly password: string }[];
  readonly clients: readonly string[];
  readonly balances: readonly unknown[];
  /** The verified versions of `account/1`. */
  readonly history: readonly { readonly number: number; readonly c1: string; readonly c2: string }[];
  /** One request from before the servers' checkpoints, and one from after. */
  readonly answered: readonly { readonly key: string; readonly input: object; readonly reply: string }[];
  readonly versions: readonly string[];
  readonly quarantined: readonly string[];
  readonly subscriptionId: string;
  readonly auditEntries: number;
  readonly hasBlock: boolean;
  readonly rules?: readonly string[];
  /** A request that a rule held, and that ran after its release. */
  readonly released?: string;
  /** Each removes one deposit of `amount` cents to this customer's savings. */
  readonly repairs?: Readonly<Record<"applied" | "planned", { id: number; customer: number; amount: number }>>;
}

const pathOf = (name: string): string => join(import.meta.dirname, "backups", name);

/** A backup is a gzipped tar archive. Brotli's larger window finds the copies among its servers, and takes a quarter. */
export function keepBackup(commit: string, file: string, contents: Contents): void {
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 9,
    [constants.BROTLI_PARAM_LARGE_WINDOW]: true,
    [constants.BROTLI_PARAM_LGWIN]: 27,
  };
  writeFileSync(pathOf(`${commit}.tar.br`), brotliCompressSync(gunzipSync(readFileSync(file)), { params }));
  writeFileSync(pathOf(`${commit}.json`), `${JSON.stringify(contents)}\n`);
}

export function unpackBackup(commit: string, file: string): void {
  const params = { [constants.BROTLI_DECODER_PARAM_LARGE_WINDOW]: true };
  writeFileSync(
    file,
    gzipSync(brotliDecompressSync(readFileSync(pathOf(`${commit}.tar.br`)), { params }), { level: 1 }),
  );
}

export const contentsOf = (commit: string): Contents => JSON.parse(readFileSync(pathOf(`${commit}.json`), "utf8"));
