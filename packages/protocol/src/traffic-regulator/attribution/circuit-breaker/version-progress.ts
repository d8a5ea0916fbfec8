/** Which application version admits requests, and how far its canary period has come. */
import type { ApplicationChoice } from "@redoubt/shared";
import type { AdmittedRecord } from "../../types.ts";

const nameOf = ({ applicationVersion, operation }: Pick<AdmittedRecord, "applicationVersion" | "operation">): string =>
  `${applicationVersion} ${operation}`;

/** Completed requests by version and operation. Refusals do not count, since they exercise little of an operation. */
class CanaryCounts {
  readonly #done = new Map<string, number>();

  add(record: AdmittedRecord, status: number): void {
    if (status >= 400) return;
    const name = nameOf(record);
    this.#done.set(name, (this.#done.get(name) ?? 0) + 1);
  }

  of(record: Pick<AdmittedRecord, "applicationVersion" | "operation">): number {
    return this.#done.get(nameOf(record)) ?? 0;
  }

  /** Drops the counts of all other versions after a version change. */
  keep(...versions: readonly string[]): void {
    for (const name of this.#done.keys())
      if (!versions.some((version) => name.startsWith(`${version} `))) this.#done.delete(name);
  }

  export(): readonly (readonly [string, number])[] {
    return [...this.#done];
  }

  restore(counts: ReturnType<CanaryCounts["export"]>): void {
    for (const [name, count] of counts) this.#done.set(name, count);
  }
}

export class VersionProgress {
  /** The manager's choice that is currently in effect. */
  choice: ApplicationChoice | undefined;
  /** Number of requests admitted under the choice made by command `order`. */
  counted = { order: 0, admitted: 0 };
  /** The last choice whose pause had ended. */
  refusedStep: string | undefined;
  statusAt = 0;
  statusText = "";
  /** When each operation was admitted last, milliseconds since 1970. */
  readonly lastUsed = new Map<string, number>();
  readonly done = new CanaryCounts();

  choose(choice: ApplicationChoice): void {
    this.choice = choice;
    if (this.counted.order !== choice.order) this.counted = { order: choice.order, admitted: 0 };
  }

  /** True if the next admitted request falls in the canary period of a version that replaced another. */
  get isInCanaryPeriod(): boolean {
    const { choice, counted } = this;
    return choice?.replaces !== undefined && counted.admitted < choice.trialRequests;
  }

  export(): {
    readonly counted: VersionProgress["counted"];
    readonly lastUsed: readonly (readonly [string, number])[];
    readonly done: ReturnType<CanaryCounts["export"]>;
  } {
    return { counted: { ...this.counted }, lastUsed: [...this.lastUsed], done: this.done.export() };
  }

  restore({ counted, lastUsed, done }: ReturnType<VersionProgress["export"]>): void {
    this.counted = { ...counted };
    this.done.restore(done);
    this.lastUsed.clear();
    for (const [operation, at] of lastUsed) this.lastUsed.set(operation, at);
  }
}
