/**
 * The kinds of misbehaviour that replicas and the regulator report. Each names what was observed, not who is at fault;
 * confirming a fault has its own rules (docs/internals/protocol.md §6).
 */
export const misbehaviourActs = [
  /** Two different changes for one ticket. */
  "equivocation",
  /** A change that reached only some members, although the others were reachable. */
  "partial-multicast",
  /** A version that does not continue the newest one, or names one that nobody has. */
  "version-jump",
  /** A read of, or a write on, a version older than the newest. */
  "rollback",
  /** A version under a number and epoch that is stored already. */
  "overwrite",
  /** A change in object clusters that another server holds, or held after it. */
  "foreign-lease",
  /** The ticket of another server. */
  "foreign-ticket",
  /** No valid ticket; reported in multiples of {@link FORGED_TICKETS_ALARM}. */
  "forged-ticket",
  "read-outside-scope",
  "write-outside-scope",
  /** Repeated submission of a request that is already recorded. */
  "replayed-request",
  "malformed",
  /** Far more messages than its tickets explain. */
  "flood",
  /** A reply or result nobody asked this server for. */
  "fabricated-reply",
  /** Another client's confidential data, leaked in parts over several replies. */
  "leak-in-parts",
  /** A verdict from an acceptance test server that was not designated for the request. */
  "duplicate-reply",
  /** A verdict that contradicts t+1 other testers, or a majority of the acceptance test servers. */
  "false-verdict",
  /** A tester that passes what t+1 others fail for an access they logged. */
  "omitted-log",
  /** A tester that holds the change and answers, but gives no verdict while others do. Reported only if persistent. */
  "withheld-verdict",
  /** A member's reply text that does not match its own digest, or the digest reported by t+1 members. */
  "forged-reply",
  /** A member's answer that is not what the execution server signed. */
  "contradicts-signature",
  /** A member's checksum of what it stores is not the masters': its copy is damaged, or it lies. */
  "corrupt-copy",
  /** A list of pending changes that no correct member could have. */
  "impossible-list",
] as const;

export type MisbehaviourAct = (typeof misbehaviourActs)[number];

/** The stages of replacing a convicted replica or acceptance test server (docs/security/isolation.md). */
export const replacementStates = ["waiting", "isolating", "rejoining", "replaced", "dismissed"] as const;
export type ReplacementState = (typeof replacementStates)[number];

/** Messages without a genuine ticket before a member raises the alarm, and between two alarms (drill A21). */
export const FORGED_TICKETS_ALARM = 8;
