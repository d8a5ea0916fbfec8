/**
 * Stored values carry their schema version, because stored bytes are never rewritten. Version 1 is plain canonical
 * JSON; later versions have a prefix such as `2:`, which no JSON starts with. The protocol treats the whole value as
 * opaque bytes covered by C1.
 */
export const FIRST_SCHEMA_VERSION = 1;
const PREFIX = /^([1-9]\d{0,5}):/;

export interface StoredValue {
  readonly schemaVersion: number;
  /** Canonical JSON text of the value. */
  readonly text: string;
}

/** Stored bytes of a value (canonical JSON text) in this version of its object's schema. */
export const composeStored = (schemaVersion: number, text: string): string =>
  schemaVersion === FIRST_SCHEMA_VERSION ? text : `${schemaVersion}:${text}`;

/** Never throws. The caller validates the JSON in `text`. */
export function parseStored(bytes: string): StoredValue {
  const found = PREFIX.exec(bytes);
  if (!found) return { schemaVersion: FIRST_SCHEMA_VERSION, text: bytes };
  return { schemaVersion: Number(found[1]), text: bytes.slice(found[0].length) };
}

/** True for an object that never existed, and for a deleted one, whose newest version is `null`. */
export const isAbsent = (bytes: string | null): boolean => bytes === null || parseStored(bytes).text === "null";

/** The value of a credential object is never shown to administrators, whatever their role. */
export const hasSecretValue = (object: string): boolean => object.startsWith("$credential/");
