/** Audits of the indexes that each replica keeps itself (docs/internals/protocol.md §10). */

/** Objects that `data verify` names for one index. @limit Administration */
export const INDEX_EXAMPLES_MAX = 20;

/** `pages`: the tree is malformed. `records`: an object's next write would remove other entries than it should have. */
export const INDEX_DIFFERENCES = ["pages", "entries", "counts", "sums", "values", "records"] as const;
export type IndexDifference = (typeof INDEX_DIFFERENCES)[number];

/** Without differences, the index agrees with the replica's objects. With any, the replica builds it again. */
export type IndexFinding = { readonly differences: readonly IndexDifference[]; readonly examples: readonly string[] };

/** Manager → replica. The first message with this `audit` begins it, and each is answered with its state. */
export type AuditIndexMessage = {
  readonly kind: "auditIndex";
  readonly query: string;
  readonly audit: string;
  readonly definition: string;
};

export type IndexAuditedMessage = {
  readonly kind: "indexAudited";
  readonly query: string;
  /** `begun`: by this query. `absent`: the replica does not keep that index. */
  readonly state: "begun" | "running" | "absent" | "done";
  readonly finding?: IndexFinding;
};

/** Regulator → replica: its result of a query differed from that of t+1 others. */
export type DoubtIndexesMessage = { readonly kind: "doubtIndexes" };
