/**
 * What stands in history for an erased value, input or reply. It is JSON that begins with a space, which canonical JSON
 * never does, and replicas refuse it from execution servers.
 */
import type { Digest } from "../ids.ts";

const PREFIX = ' ["erased",';
const MARKER = /^ \["erased",(\d{1,16}),"([0-9a-f]{64})"\]$/;

export interface Erased {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** A version's C1, or a reply's digest. */
  readonly digest: Digest;
}

export const erasureMarker = ({ at, digest }: Erased): string => `${PREFIX}${at},"${digest}"]`;

export function readErased(text: string | null | undefined): Erased | undefined {
  const found = text?.startsWith(PREFIX) ? MARKER.exec(text) : null;
  return found ? { at: Number(found[1]), digest: found[2] as Digest } : undefined;
}

/** When this value, input or reply was erased; undefined if it was not. */
export const erasedAtOf = (text: string | null | undefined): number | undefined => readErased(text)?.at;

export const isErased = (text: string | null | undefined): boolean => readErased(text) !== undefined;
