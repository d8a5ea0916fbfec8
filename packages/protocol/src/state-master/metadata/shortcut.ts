/**
 * Whether regulators may release a reply that the masters have not verified (`traffic-regulator/lifecycle/release/shortcut.ts`).
 * While that is suspended, a settlement knows which pending batches have been released, and needs no member that is down.
 */
import type { Digest, PrimaryIsMessage, ShortcutClaim, Slot } from "@redoubt/shared";
import type { MasterChange } from "../commands.ts";
import type { MetadataState } from "./metadata-state.ts";

const leaseOf = ({ leases }: MetadataState): number => leases.get("traffic-regulator")?.epoch ?? 0;

/** The number of the present lease's last recorded claim. */
const shortcutNumber = (state: MetadataState): number =>
  state.shortcut?.lease === leaseOf(state) ? state.shortcut.number : 0;

export function applyShortcut(state: MetadataState, { number, released }: ShortcutClaim, slot: Slot): void {
  if (number <= shortcutNumber(state)) return;
  const lease = leaseOf(state);
  // An earlier suspension covers more epochs, and nothing has been released since.
  const { resumedAt = 0, suspension = released && { after: lease, released } } = state.shortcut ?? {};
  state.shortcut =
    released && suspension ? { lease, number, resumedAt, suspension } : { lease, number, resumedAt: slot };
}

/**
 * The answer to the regulator. An epoch that was open when the suspension ended may still be settled by a proposal that
 * relied on it, so the shortcut stays suspended until then.
 */
export function describeShortcut(state: MetadataState): Omit<NonNullable<PrimaryIsMessage["shortcut"]>, "slot"> {
  const { suspension, resumedAt = 0 } = state.shortcut ?? {};
  const isRelied = [...state.openEpochs.keys()].some((epoch) => epoch <= resumedAt);
  return { number: shortcutNumber(state), isSuspended: suspension !== undefined || isRelied };
}

/** Returns a test for the pending batches of which no reply can have been released. */
export function unreleasedIn({ shortcut }: MetadataState): (change: Pick<MasterChange, "digest" | "links">) => boolean {
  if (!shortcut?.suspension) return () => false;
  const { after } = shortcut.suspension;
  const released = new Set<Digest>(shortcut.suspension.released);
  // A regulator knows nothing about the epochs before its lease.
  return ({ digest, links }) => links.every(({ epoch }) => epoch > after) && !released.has(digest);
}
