/** What a quarantined request turned out to be, and the proof. Pure. */
import { causeSentence } from "@redoubt/protocol";
import {
  type Diagnosis,
  type Finding,
  isDrill,
  isLearnedSignatureId,
  type RequestHop,
  type RequestTraceSeen,
} from "@redoubt/shared";
import type { Conclusion } from "./types.ts";

export interface Evidence {
  readonly detail: string;
  readonly executionServer: string;
  readonly blamed: boolean;
  readonly spared: boolean;
  readonly hasThrown: boolean;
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
  return {
    detail,
    executionServer,
    blamed: evidence.blamed !== false,
    spared: evidence.spared === true,
    hasThrown: evidence.failure === "thrown",
    diagnosis: evidence.diagnosis,
    signature: evidence.signature ?? learned ?? null,
    hops: evidence.trace?.hops ?? [],
  };
}

/** The servers on which it failed, in attempts and in shadow runs. */
export function failedOn(hops: readonly RequestHop[]): string[] {
  const servers = hops.flatMap((hop) =>
    hop.kind === "failed" || (hop.kind === "shadowEnded" && hop.judgement === "malformed") ? [hop.server] : [],
  );
  return [...new Set(servers)].sort();
}

function findingOf(row: Case): Finding {
  const { diagnosis, blamed, spared, hasThrown, signature, hops } = evidenceOf(row);
  if (row.reason === "rule") return "rule";
  if (diagnosis?.cause === "data") return "poisoned-data";
  if (diagnosis?.cause === "operation") return "bug";
  if (diagnosis?.cause === "input" || row.reason === "signature") return "attack";
  if (blamed && (!spared || signature !== null)) return "attack";
  if (hasThrown) return "bug";
  return blamed || failedOn(hops).length > 1 ? "unproved" : "blameless";
}

export const classify = (row: Case): { finding: Finding; signatureGroup: string | null } => ({
  finding: findingOf(row),
  signatureGroup: evidenceOf(row).signature,
});

const CONCLUSIONS: Readonly<Record<Finding, Pick<Conclusion, "title" | "advice">>> = {
  attack: {
    title: "An attack: the request is at fault.",
    advice: "Confirm it. Release it only if the input is legitimate, and then correct the application first.",
  },
  bug: {
    title: "A bug of the application: the sender is not at fault.",
    advice: "Correct the application, replay the request, and release it. Confirming it would block an honest sender.",
  },
  "poisoned-data": {
    title: "Poisoned data: the sender is not at fault.",
    advice: "Its incident names who wrote the data. Confirming this request would block its victim.",
  },
  rule: {
    title: "A screening rule stopped it. No check has failed.",
    advice: "Release it to run it, or confirm it to reject it for good and block its sender.",
  },
  unproved: {
    title: "It fails repeatedly, but the cause is not proved.",
    advice: "Read the payload and replay it before you decide.",
  },
  blameless: {
    title: "It was stopped without blame.",
    advice: "Release it and run it again if its sender still needs it.",
  },
};

const DRILL: Conclusion = {
  finding: "attack",
  title: "A drill: this is how an attack appears.",
  advice: "Confirm or release it to try a review. Neither blocks anybody.",
  proof: ["An administrator sent this test request. It matches a built-in signature, and was not executed."],
};

export function conclusionOf(row: Case): Conclusion {
  if (isDrill(row)) return DRILL;
  const finding = findingOf(row);
  const { diagnosis, hops, signature } = evidenceOf(row);
  const servers = failedOn(hops);
  const objects = diagnosis?.objects.map(({ object, number }) => `${object} (version ${number})`) ?? [];
  const proof = [
    servers.length > 1 && `It failed on ${servers.length} different servers: ${servers.join(", ")}.`,
    servers.length === 1 && `It failed on ${servers.join()}.`,
    signature !== null && `It matches signature ${signature}, which was learned from an earlier attack.`,
    diagnosis && causeSentence(diagnosis),
    objects.length > 0 && `It read ${objects.join(", ")}.`,
  ].filter((line) => typeof line === "string");
  return { finding, ...CONCLUSIONS[finding], proof };
}
