/** Decides whether a bundle can replace the active version. */
import {
  type Consent,
  compareContracts,
  openingsOfAbandoned,
  problemLine,
  requiredEdits,
  type StoredFindings,
  type StoredPart,
} from "@redoubt/application/internal";
import { conflictSentence } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { type BundleStore, planTakeover, type Takeover, takeoverNotes } from "./bundle-store.ts";
import { offerRollback, previewRollback } from "./rollback-preview.ts";
import { type Misreadings, type Source, type StoredObjects, StoredSchemas } from "./stored-schemas.ts";
import type { ApplicationCheck, ApplicationProblem, IndexBuild, RollbackOffer } from "./types.ts";

export interface CheckOptions {
  readonly isInUse: (operation: string) => boolean;
  /** Changes that would break clients or need consent are only noted. */
  readonly hasNoClients: boolean;
  readonly accept: readonly string[];
}

export interface VersionCheckParts {
  readonly bundles: BundleStore;
  readonly folder: string;
  readonly objects: StoredObjects;
  /** The active version last. */
  readonly deployed: () => readonly string[];
  /** The versions of pending requests. */
  readonly inProgress: () => readonly string[];
  readonly nextBuild: () => number;
}

export class VersionChecks {
  readonly #parts: VersionCheckParts;
  readonly #schemas: StoredSchemas;

  constructor(parts: VersionCheckParts) {
    this.#parts = parts;
    this.#schemas = new StoredSchemas(parts.folder, parts.objects);
  }

  takeover(hash: string, findings?: StoredFindings): Takeover {
    const { bundles, deployed, nextBuild } = this.#parts;
    const source = bundles.sourceOf(hash);
    const served = deployed().map((each) => bundles.contractOf(each));
    return planTakeover(served, source.hash, source.contract, nextBuild(), findings);
  }

  /** The takeover that activates a version. */
  async activation(hash: string, current: string, damaged: readonly StoredPart[] = []): Promise<Takeover> {
    const [before, after] = [this.#sourceOf(current), this.#sourceOf(hash)];
    const converted = await this.#schemas.converted(before, after);
    return this.takeover(hash, { damaged, converted });
  }

  async deployment(given: string, current: string, options: CheckOptions): Promise<ApplicationCheck> {
    const { isInUse, hasNoClients, accept } = options;
    const takeover = this.takeover(given);
    const { source: hash, change, served, number } = takeover;
    const [before, after] = [this.#sourceOf(current), this.#sourceOf(hash)];
    const { problems: found, notes } = compareContracts(before.contract, after.contract, { isInUse });
    const stored = await this.#misreadings(after);
    const consents = [...found, ...openingsOfAbandoned(served, after.contract), ...stored.problems].filter(
      (each): each is Consent => "accept" in each,
    );
    const problems = found.filter((each) => !("accept" in each));
    const waived = problems.filter(({ where }) => hasNoClients && where.startsWith("operation "));
    const back = planTakeover([...served, change.contract], before.hash, before.contract, number + 1);
    const misreadings = await this.#schemas.judge(before, [before, after]);
    return {
      hash,
      version: change.contract.version,
      comparedWith: current,
      problems: [
        ...requiredEdits(after.contract).map((edit) => ({ ...edit, isEdit: true as const })),
        ...(hasNoClients ? [] : unaccepted(consents, accept)),
        ...problems.filter((problem) => !waived.includes(problem)),
        ...stored.problems.filter(
          ({ where, accept }) => !accept && !problems.some((problem) => problem.where === where),
        ),
      ],
      consents: hasNoClients ? [] : consents,
      notes: [...waived, ...(hasNoClients ? consents : []), ...notes, ...stored.notes, ...takeoverNotes(takeover)],
      rollback: previewRollback({ from: after.contract, to: before.contract, takeover: back, misreadings }),
    };
  }

  /** One that cannot be checked is not offered. */
  async rollback(to: string, current: string): Promise<RollbackOffer> {
    const target = this.#sourceOf(to);
    const misreadings = await this.#misreadings(target).catch((error: unknown) => {
      if (!(error instanceof AdministrationError)) throw error;
      return { problems: [{ where: "contract", field: "", message: error.message }], notes: [] };
    });
    const from = this.#sourceOf(current).contract;
    return offerRollback(to, { from, to: target.contract, takeover: this.takeover(to), misreadings });
  }

  /** Throws unless the active version has these indexes. */
  requireRebuildable(current: string, damaged: readonly StoredPart[]): void {
    const { change } = this.takeover(current, { damaged });
    if (change.dropped.length !== damaged.length)
      throw new AdministrationError("conflict", "indexes: the active version has other ones; verify again.", "indexes");
  }

  #misreadings(target: Source): Promise<Misreadings> {
    const [deployed, inProgress] = [this.#parts.deployed(), this.#parts.inProgress()];
    const running = deployed.filter((hash) => inProgress.includes(hash)).map((hash) => this.#sourceOf(hash).hash);
    const served = deployed.map((hash) => this.#sourceOf(hash));
    return this.#schemas.judge(target, served, running);
  }

  #sourceOf(served: string): Source {
    const { bundles } = this.#parts;
    const hash = bundles.contractOf(served).source ?? served;
    return { hash, contract: bundles.contractOf(hash) };
  }
}

/** A candidate's operations may differ from the active ones in any way, but it must fit the stored objects. */
export function candidateProblems({ problems }: ApplicationCheck, { change }: Takeover): ApplicationCheck["problems"] {
  const unbuilt = [...new Set([...change.built.map(({ type }) => type), ...change.moved])].map((type) => ({
    where: `object ${type}`,
    field: "indexes",
    message: "it needs indexes that only a deployment builds",
  }));
  const isFatal = ({ where, field, accept, isEdit }: ApplicationProblem): boolean =>
    !accept && !isEdit && (where.startsWith("object ") || (where === "contract" && field === "name"));
  return [...problems.filter(isFatal), ...unbuilt];
}

export const unaccepted = (consents: readonly Consent[], accepted: readonly string[]): ApplicationProblem[] =>
  consents
    .filter(({ accept }) => !accepted.includes(accept))
    .map((each) => ({ ...each, message: `${each.message}. If you intend this, add --accept ${each.accept}` }));

export function incompatible(
  title: string,
  problems: ApplicationCheck["problems"],
  input = "hash",
): AdministrationError {
  const lines = problems.map(problemLine);
  return new AdministrationError("refused", `${title}:\n${lines.join("\n")}`, input);
}

export const notActivated = ({ version, detail, duplicates }: IndexBuild): AdministrationError =>
  new AdministrationError(
    "refused",
    [`Version ${version} was not activated: ${detail}`, ...duplicates.map(conflictSentence)].join("\n"),
  );
