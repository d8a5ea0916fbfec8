/** Decides which local indexes a replica keeps. */
import type { Replica, Step } from "../context.ts";
import type { IndexInput } from "../types.ts";

/** A gatherer answers no reads. The core that takes over its journal builds the indexes once. */
export function wantIndexes({ store, applications, configuration, readyVersions }: Replica): void {
  store.indexes.want(configuration.gathersThrough === undefined ? applications.localIndexesOf(readyVersions) : []);
}

export const hasIndexesOf = ({ store, applications }: Replica, version: string): boolean =>
  applications.localIndexesOf([version]).every((definition) => store.indexes.has(definition));

export function takeIndexInput(replica: Replica, step: Step, input: IndexInput): void {
  if (input.kind === "readyVersions") {
    replica.readyVersions = input.versions;
    wantIndexes(replica);
  } else if (input.token < 0) replica.audits.listed(replica, step, input.token, input.keys);
  else replica.store.indexes.listed(input.token, input.keys);
  replica.store.indexes.run(step);
}
