/** Says whether a rollback is possible, what can still prevent it, and what it gives up. */
import {
  type ChangedPart,
  type Consent,
  compareContracts,
  type ContractJson,
  consentTo,
  hasWork,
  isReserved,
  lostProtections,
  openings,
  openingsOfAbandoned,
  rangeIndexesOf,
  requiredEdits,
} from "@redoubt/application/internal";
import { type Takeover, titleOf } from "./bundle-store.ts";
import type { Misreadings } from "./stored-schemas.ts";
import type { ApplicationCheck, RollbackOffer } from "./types.ts";

export interface Rollback {
  /** Both as they were bundled. */
  readonly from: ContractJson;
  readonly to: ContractJson;
  /** The plan that the rollback carries out. */
  readonly takeover: Takeover;
  readonly misreadings: Misreadings;
}

export function previewRollback({ from, to, takeover, misreadings }: Rollback): ApplicationCheck["rollback"] {
  const { isPossible, sentence } = compareContracts(to, from).rollback;
  const { problems, notes } = misreadings;
  if (!isPossible) return { possible: false, sentence };
  if (problems.length > 0) return { possible: false, sentence: problems.map(({ message }) => message).join(" ") };
  const sentences = [
    ...conditionsOf(takeover),
    sentence,
    ...notes.map(({ message }) => message),
    ...strandedData(from, to),
    protectionsSentence(from, to),
  ];
  return { possible: true, sentence: sentences.filter(Boolean).join(" ") };
}

export function offerRollback(hash: string, rollback: Rollback): RollbackOffer {
  const { from, to, takeover } = rollback;
  const { possible, sentence } = previewRollback(rollback);
  const serving = hasWork(takeover.change)
    ? `Version ${to.version} admits requests again once the stored objects are ready for it.`
    : `Version ${to.version} admits requests again at once; what version ${from.version} admitted finishes on it.`;
  return {
    to: hash,
    version: to.version,
    possible,
    sentence: `${possible ? serving : "It cannot be rolled back."} ${sentence}`.trim(),
    consents: rollbackConsents(rollback),
  };
}

/** A version that has served may return although it could not be deployed today, but not unnoticed. */
function rollbackConsents({ from, to, takeover }: Rollback): Consent[] {
  const opened = [...openings(from, to), ...openingsOfAbandoned(takeover.served, to)];
  const known = new Set(requiredEdits(from).map(({ where, field }) => `${where} ${field}`));
  const edits = requiredEdits(to)
    .filter(({ where, field }) => !known.has(`${where} ${field}`))
    .map(consentTo);
  return [...opened, ...edits.filter(({ accept }) => !opened.some((each) => each.accept === accept))];
}

/** The work on stored objects that comes first, and that they can fail. */
function conditionsOf(takeover: Takeover): string[] {
  const { built, checked } = takeover.change;
  const rules = [
    ...built.filter(({ kind }) => kind === "unique").map(titleOf),
    ...checked.map((type) => checkedInvariants(takeover, type, built)),
  ];
  return [
    ...(built.length > 0 ? [`A rollback first builds ${built.map(titleOf).join(" and ")} again.`] : []),
    ...(rules.length > 0
      ? [`Stored objects that violate ${rules.join(" or ")} prevent a rollback until they are corrected.`]
      : []),
  ];
}

/** Names those that the stored objects have not been held to. */
function checkedInvariants({ change, served }: Takeover, type: string, built: readonly ChangedPart[]): string {
  const [target, active] = [change.contract.objects[type], served.at(-1)?.objects[type]];
  const ranges = (target ? rangeIndexesOf(target) : []).filter(({ stored }) =>
    built.some((part) => part.type === type && part.stored === stored),
  );
  const predicates = Object.entries(target?.predicates ?? {}).filter(
    ([name, digest]) => active?.predicates?.[name] !== digest,
  );
  const names = [
    ...predicates.map(([name]) => name),
    ...Object.keys(target?.counters ?? {}),
    ...ranges.map(({ exclusion }) => exclusion.name),
  ];
  return `${names.length > 0 ? `the invariant "${names.join('" or "')}"` : "an invariant"} of ${type}`;
}

/** What a deployment would be refused for, or warned of. */
function strandedData(from: ContractJson, to: ContractJson): string[] {
  const older = `Version ${to.version}`;
  const objects = Object.values(to.objects).flatMap(({ type, deletable, anyKey, linked }) => {
    const newer = isReserved(type) ? undefined : from.objects[type];
    return [
      newer?.deletable && !deletable ? `${older} cannot create ${type} objects again that were deleted.` : [],
      newer?.anyKey && !anyKey && !linked ? `${older} cannot reach ${type} objects whose keys need anyKey.` : [],
    ].flat();
  });
  return from.effects && !to.effects ? [...objects, `${older} has no effects, so those in the outbox wait.`] : objects;
}

function protectionsSentence(from: ContractJson, to: ContractJson): string {
  const lost = [...openings(from, to), ...lostProtections(from, to)].map(
    ({ where, message }) => `${where}: ${message}`,
  );
  return lost.length > 0 ? `A rollback gives up protections of version ${from.version} (${lost.join("; ")}).` : "";
}
