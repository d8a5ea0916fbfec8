/** Decides whether a bundle can replace the active version. */
import { compareContracts } from "@redoubt/application";
import { AdministrationError } from "../../api/actor.ts";
import { type BundleStore, planTakeover, type Takeover, takeoverNotes } from "./bundle-store.ts";
import { withIndexes } from "./describe.ts";
import type { ApplicationCheck, IndexBuild } from "./types.ts";

export interface CheckOptions {
  readonly isInUse: (operation: string) => boolean;
  /** Changes that would break clients are only noted. */
  readonly hasNoClients: boolean;
}

export function checkVersion(
  bundles: BundleStore,
  current: string,
  takeover: Takeover,
  { isInUse, hasNoClients }: CheckOptions,
): ApplicationCheck {
  const { source: hash, change, served, number, obstacle } = takeover;
  const before = bundles.sourceOf(current);
  const { problems, notes, rollback } = compareContracts(before.contract, bundles.load(hash), { isInUse });
  const waived = problems.filter(({ where }) => hasNoClients && where.startsWith("operation "));
  const back = planTakeover([...served, change.contract], before.hash, before.contract, number + 1);
  return {
    hash,
    version: change.contract.version,
    comparedWith: current,
    problems: [
      ...problems.filter((problem) => !waived.includes(problem)),
      ...(obstacle === undefined ? [] : [{ where: "contract", field: "indexes", message: obstacle }]),
    ],
    notes: [...waived, ...notes, ...takeoverNotes(takeover)],
    rollback: withIndexes(rollback, back),
  };
}

/** A candidate's operations may differ from the active ones in any way, but it must fit the stored objects. */
export function candidateProblems({ problems }: ApplicationCheck, { change }: Takeover): ApplicationCheck["problems"] {
  const unbuilt = [...new Set([...change.built.map(({ type }) => type), ...change.moved])].map((type) => ({
    where: `object ${type}`,
    field: "indexes",
    message: "it needs indexes that only a deployment builds",
  }));
  const isFatal = ({ where, field }: (typeof problems)[number]): boolean =>
    where.startsWith("object ") || (where === "contract" && (field === "name" || field === "indexes"));
  return [...problems.filter(isFatal), ...unbuilt];
}

export function incompatible(title: string, problems: ApplicationCheck["problems"]): AdministrationError {
  const lines = problems.map(({ where, field, message }) => `${where}${field ? `, ${field}` : ""}: ${message}`);
  return new AdministrationError("refused", `${title}:\n${lines.join("\n")}`, "hash");
}

export const notActivated = ({ version, detail, duplicates }: IndexBuild): AdministrationError =>
  new AdministrationError(
    "refused",
    [
      `Version ${version} was not activated: ${detail}`,
      ...duplicates.map(({ fields, objects }) => `${objects.join(" and ")} have the same ${fields.join(" and ")}`),
    ].join("\n"),
  );
