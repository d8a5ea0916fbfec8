/** API types for application versions: the active version, acceptance test strength and circuit breaker state. */

import type { Consent, Unchecked } from "@redoubt/application/internal";

/** `loading`: its bundle is being distributed. `building`: it waits for its indexes. `retired`: neither current nor the rollback target. */
export type ApplicationVersionState = "loading" | "building" | "current" | "previous" | "retired";

/** How thoroughly an operation's change and reply are tested, as measured at bundle time. */
export interface OperationStrength {
  operation: string;
  title: string;
  readOnly: boolean;
  /** The execution server's time limit. */
  deadlineMs: number;
  /** Whether a quarantined request is rejected or held for review. */
  onQuarantine: "reject" | "hold";
  /** Test combinators by kind (`conserves`, `only-changes`, `unchanged`, `must`, `custom`), most frequent first. */
  combinators: { kind: string; count: number }[];
  /** Refusals, each proved by a predicate. */
  refusals: number;
  /** The number of access templates, and of those whose objects must all actually be read or written. */
  templates: number;
  completeTemplates: number;
  /** False if only the built-in checks would detect a wrong change. */
  hasOwnChecks: boolean;
}

export interface ApplicationObject {
  type: string;
  title: string;
  /** Its schema version. Data in older versions is upgraded on read. */
  schemaVersion: number;
  confidentialFields: string[];
  /** Absent if it has none. */
  sensitiveFields?: string[];
  /** Absent if it has no policy. */
  policy?: "enforce" | "report";
}

/** The canary period: the breaker evaluates all of a new version's first requests, not just the last 60 s. */
export interface ApplicationTrial {
  requests: number;
  of: number;
}

export interface ApplicationVersion {
  /** Content address of its bundle, 64 hexadecimal digits: the version that tickets name. */
  hash: string;
  name: string;
  title: string;
  /** The version number that the developer assigned. */
  version: number;
  state: ApplicationVersionState;
  deployedAt: string;
  deployedBy: string;
  /** Null after the canary period, or if the version did not replace another. */
  trial: ApplicationTrial | null;
  operations: OperationStrength[];
  objects: ApplicationObject[];
  /** The operations and types in which a flaw would pass every tester. */
  unchecked?: Unchecked;
  /** How many servers have loaded it, out of the running servers that need it. */
  servers: { loaded: number; of: number };
}

/** One circuit of the breaker (docs/internals/protocol.md §6). It exists from its first counted failure. */
export interface BreakerState {
  applicationVersion: string;
  operation: string;
  check: string;
  /** `open`: failing requests get 503, with no fault attribution, blocking or signature learning. */
  state: "closed" | "open";
  /** Established clients whose requests failed, and how many are needed to open the circuit. */
  principals: number;
  principalsNeeded: number;
  /** Confirmed failures that were refused while the circuit was open. */
  withheld: number;
  openedAt: string | null;
  /** When it closes if nothing more fails. */
  openUntil: string | null;
}

/** The available rollback to the previous version, or to the one that was asked for. */
export interface RollbackOffer {
  to: string;
  version: number;
  possible: boolean;
  /** Tells the operator what the rollback does, or why it is not possible. */
  sentence: string;
  /** What the caller must accept. */
  consents: Consent[];
}

/** A bundle on the manager's node that is not the current version. */
export interface ApplicationBundle extends Pick<ApplicationVersion, "hash" | "name" | "title" | "version"> {
  bundledAt: string;
}

/** Two objects with the same values in these unique fields. */
export interface IndexDuplicate {
  fields: string[];
  objects: [string, string];
  /** Instead of `fields`: the invariant that they violate. One object that violates a predicate is named twice. */
  invariant?: string | undefined;
}

/** A deployment or rollback that changes indexes. */
export interface IndexBuild {
  /** The version that it activates. */
  hash: string;
  version: number;
  /** `done`: the version has been activated. After `failed` or `cancelled`, the active version is unchanged. */
  state: "building" | "done" | "failed" | "cancelled";
  /** Its current step, or how it ended. */
  detail: string;
  /** Such as `index byStatus of invoice` or `unique number of invoice`. */
  builds: string[];
  drops: string[];
  /** Objects in the first pass over the stored data, including deleted ones. `total` is null until they are counted. */
  done: number;
  total: number | null;
  /** At most 100. */
  duplicates: IndexDuplicate[];
  startedAt: string;
  startedBy: string;
  endedAt: string | null;
  /** Index objects that are no longer needed are still being deleted. */
  isCleaning: boolean;
}

export interface ApplicationsStatus {
  asOf: string;
  /** Hash of the version under which requests are admitted now. */
  current: string;
  /** Newest first. */
  versions: ApplicationVersion[];
  /** The version that is loaded only for replays. */
  candidate: { hash: string; version: number } | null;
  breakers: BreakerState[];
  rollback: RollbackOffer | null;
  bundles: ApplicationBundle[];
  /** The running change of indexes, or else the last one. Absent if there has been none. */
  build?: IndexBuild;
}

/** One problem, located by operation or object and field. */
export interface ApplicationProblem {
  /** `operation transfer`, `object account`, `contract`. */
  where: string;
  field: string;
  message: string;
  /** It is no problem once the caller accepts this. */
  accept?: string;
  /** The source needs this edit, whichever version is active. */
  isEdit?: true;
}

/** A bundle that is to replace the current version. */
export interface Proposal {
  hash: string;
  /** In development, allows changes that would break clients or need consent. */
  breaking?: boolean | undefined;
  /** The changes to which the caller consents. */
  accept?: readonly string[] | undefined;
}

/** The result of a dry run of deploying a bundle over the current version. */
export interface ApplicationCheck {
  hash: string;
  version: number;
  /** Hash of the version it was compared with. */
  comparedWith: string;
  /** The bundle can be deployed only if this is empty. */
  problems: ApplicationProblem[];
  /** The changes that need consent. Those that the caller has not accepted are also in `problems`. */
  consents: Consent[];
  /** Warnings to read before deploying. */
  notes: ApplicationProblem[];
  /** Can the current version be restored after the new one has written? */
  rollback: { possible: boolean; sentence: string };
}
