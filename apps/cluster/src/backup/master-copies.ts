/**
 * Decides which masters' databases a backup need not save (ADR 0025). Each is complete up to its applied slot, and a master
 * skips the slots that its database already has. So the one that is furthest ahead can be restored for the others too.
 */

export interface MasterRows {
  readonly name: string;
  readonly migrations: readonly string[];
  /** By table. */
  readonly rows: Readonly<Record<string, number>>;
  /** The row of {@link APPLIED_TABLE}, as it is saved. */
  readonly applied: string | undefined;
}

export const APPLIED_TABLE = "AppliedState";
/** The first columns: the ID, the applied slot and the digest of all slots up to it. */
const APPLIED_ROW = /^"\(1,(\d{1,15}),([^,]+),/;

/**
 * A database that contradicts the newest one is no copy of it, because either may be the damaged one.
 * @returns for each database that is left out, the one to restore in its place
 */
export function masterCopies(masters: readonly MasterRows[]): Record<string, string> {
  const [newest, ...others] = masters
    .flatMap((master) => {
      const [, slot, digest] = APPLIED_ROW.exec(master.applied ?? "") ?? [];
      return slot === undefined ? [] : { ...master, slot: Number(slot), digest };
    })
    .sort((left, right) => right.slot - left.slot);
  if (!newest) return {};
  const covered = others.filter(
    ({ slot, digest, migrations, rows }) =>
      (slot < newest.slot || digest === newest.digest) &&
      migrations.join() === newest.migrations.join() &&
      Object.entries(rows).every(([table, count]) => count <= (newest.rows[table] ?? 0)),
  );
  return Object.fromEntries(covered.map(({ name }) => [name, newest.name]));
}
