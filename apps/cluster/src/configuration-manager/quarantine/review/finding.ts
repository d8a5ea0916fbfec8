/** What a quarantined request turned out to be, and the proof. Pure. */
import { causeSentence } from "@redoubt/protocol";
import {
  CLOSED_BEFORE,
  type Diagnosis,
  type Finding,
  findingOf,
  isDrill,
  isLearnedSignatureId,
  type RequestHop,
  type RequestTraceSeen,
} from "@redoubt/shared";
import type { Conclusion } from "./types.ts";

export interface Evidence {
  readonly check: string;
  readonly detail: string;
  readonly executionServer: string;
  readonly blamed: boolean;
  readonly spared: boolean;
  readonly failure: string | undefined;
  readonly wasWithheld: boolean;
  /** Of the client's first answer. Null if an older regulator did not record it. */
  readonly status: number | null;
  readonly admittedAt: number | undefined;
  readonly diagnosis: Diagnosis | undefined;
  /** The exact signature that stopped it, or the learned one in whose lane it failed. */
  readonly signature: string | null;
  /** The hops that the regulator recorded; empty if it was stopped at admission. */
  readonly hops: readonly RequestHop[];
}

interface Stored {
  readonly detail?: string;
  readonly executionServer?: string;
  readonly evidence?: {
    readonly blamed?: boolean;
    readonly spared?: boolean;
    readonly failure?: string;
    readonly wasWithheld?: boolean;
    readonly status?: number;
    readonly admittedAt?: number;
    readonly diagnosis?: Diagnosis;
    readonly signature?: string;
    readonly lane?: string;
    readonly trace?: RequestTraceSeen;
  };
}

interface Case {
  readonly reason: string;
  readonly check: string;
  readonly detail: unknown;
}

/** The regulator is trusted, so each part has this shape if it is present. */
export function evidenceOf(row: Case): Evidence {
  const { detail = "", executionServer = "", evidence = {} } = (row.detail ?? {}) as Stored;
  const learned = [evidence.lane, row.check].find((name) => name !== undefined && isLearnedSignatureId(name));
  const hops = evidence.trace?.hops ?? [];
  const answers = hops.filter((hop) => hop.kind === "answered");
  const withheld = answers.find(({ because }) => because === "withheld");
  // For a withheld request, an older regulator kept the failed check only in the trace.
  const isLost = row.check === CLOSED_BEFORE || (withheld !== undefined && evidence.status === undefined);
  const traced = isLost ? lastFailure(hops) : undefined;
  return {
    check: traced?.check ?? row.check,
    detail: traced?.detail ?? detail,
    executionServer,
    blamed: evidence.blamed !== false,
    spared: evidence.spared === true,
    failure: evidence.failure,
    wasWithheld: evidence.wasWithheld ?? withheld !== undefined,
    status: evidence.status ?? (withheld ?? answers.at(-1))?.status ?? null,
    admittedAt: evidence.admittedAt ?? evidence.trace?.since,
    diagnosis: evidence.diagnosis,
    signature: evidence.signature ?? learned ?? null,
    hops,
  };
}

function lastFailure(hops: readonly RequestHop[]): Pick<Evidence, "check" | "detail"> | undefined {
  for (const hop of hops.toReversed()) {
    if (hop.kind === "failed") return hop;
    if ("verdict" in hop && hop.verdict?.kind === "fail") return hop.verdict;
  }
  return undefined;
}

/** The servers on which it failed, in attempts and in shadow runs. */
function failedOn(hops: readonly RequestHop[]): string[] {
  const servers = hops.flatMap((hop) =>
    hop.kind === "failed" || (hop.kind === "shadowEnded" && hop.judgement === "malformed") ? [hop.server] : [],
  );
  return [...new Set(servers)].sort();
}

export function classify(row: Case): { finding: Finding; signatureGroup: string | null } {
  const evidence = evidenceOf(row);
  const { hops, signature, wasWithheld } = evidence;
  const isReproduced =
    wasWithheld ||
    failedOn(hops).length > 1 ||
    hops.some((hop) => hop.kind === "shadowEnded" && hop.judgement === "malformed");
  const finding = findingOf({ ...evidence, reason: row.reason, lane: signature ?? undefined, isReproduced });
  return { finding, signatureGroup: signature };
}

type Words = Pick<Conclusion, "title" | "advice">;

const CONCLUSIONS: Readonly<Record<Finding, Words>> = {
  attack: {
    title: "This input makes the application fail.",
    advice:
      "A failure does not show that its sender meant harm, so read the input. If it is ordinary, unblock the sender and correct the application. If it is crafted, reject and block.",
  },
  bug: {
    title: "The application has a bug.",
    advice: "Correct the application, and run the request once its replay passes.",
  },
  "poisoned-data": {
    title: "Stored data makes this request fail.",
    advice: "Its incident names who wrote the data. Correct the data, and run the request once its replay passes.",
  },
  violation: {
    title: "A policy stopped it, after the operation's own code had let it in.",
    advice:
      "Correct the operation, and check the history for earlier uses of the hole. If the sender knew that it was not allowed, reject and block. If the policy is wrong, correct that and run the request.",
  },
  rule: {
    title: "A screening rule held it before it ran.",
    advice: "Run it or reject it. A replay shows what it would change.",
  },
  unproved: {
    title: "It fails repeatedly, but the cause is not proved.",
    advice: "Read the input and replay it before you decide.",
  },
  blameless: {
    title: "It ended without a result.",
    advice: "Its sender may have sent it again. Run it only if it is still needed and its replay passes.",
  },
};

/** A signature also comes from a payload that a reviewer blocked, and that never failed. */
const REPEATED: Words = {
  title: "It repeats an input that was stopped before.",
  advice: "Decide it together with the first request that had this input.",
};

const UNCOMPARED: Words = { ...CONCLUSIONS.attack, title: "The application fails on this request." };

const DRILL: Conclusion = {
  finding: "attack",
  title: "A drill: this is how an attack appears.",
  advice: "Reject it to try a review. No decision on a drill blocks anybody.",
  proof: ["An administrator sent this test request. It matches a built-in signature, and was not executed."],
};

function wordsOf(row: Case, finding: Finding, diagnosis: Diagnosis | undefined): Words {
  if (finding !== "attack" || diagnosis?.cause === "input") return CONCLUSIONS[finding];
  return row.reason === "signature" ? REPEATED : UNCOMPARED;
}

export function conclusionOf(row: Case): Conclusion {
  if (isDrill(row)) return DRILL;
  const { finding } = classify(row);
  const { diagnosis, hops, signature, wasWithheld } = evidenceOf(row);
  const servers = failedOn(hops);
  const objects = diagnosis?.objects.map(({ object, number }) => `${object} (version ${number})`) ?? [];
  const proof = [
    servers.length > 1 && `It failed on ${servers.length} different servers: ${servers.join(", ")}.`,
    servers.length === 1 && `It failed on ${servers.join()}.`,
    signature !== null && `It matches signature ${signature}, which was learned from an earlier request.`,
    wasWithheld && "The circuit breaker was open, so the cause was not looked for. It may be the input or the version.",
    diagnosis && finding !== "violation" && causeSentence(diagnosis),
    objects.length > 0 && `It read ${objects.join(", ")}.`,
  ].filter((line) => typeof line === "string");
  return { finding, ...wordsOf(row, finding, diagnosis), proof };
}
