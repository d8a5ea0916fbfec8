/** The incidents for failures that are not their sender's fault, and for an address that cannot be blocked. Pure. */
import { checkTitle, type Diagnosis, isServiceFault, POLICY_CHECK, type RegulatorFact } from "@redoubt/shared";
import type { IncidentFact } from "./fact-outcome.ts";

type Quarantined = Extract<RegulatorFact, { kind: "quarantined" }>;

export const OPERATION_FAULT = "operation-fault";
export const SHARED_ADDRESS = "shared-address";
const DETAIL_MAX = 300;

/** A stored version, with its writer as far as that is still known. */
export interface WrittenVersion {
  readonly object: string;
  readonly number: number;
  readonly requestId: string | null;
  readonly writer: string | null;
}

/** The regulator is trusted, so the evidence has this shape if it is present. */
export const diagnosisOf = (evidence: unknown): Diagnosis | undefined =>
  (evidence as { readonly diagnosis?: Diagnosis } | undefined)?.diagnosis;

const CAUSE_SENTENCES: Readonly<Record<Diagnosis["cause"], string>> = {
  input: "Its input is the cause: the same caller passes on the same data with an ordinary input.",
  data: "Stored data is the cause, not its input.",
  operation:
    "The operation's own code is at fault. This input, or the data that it read, may have triggered the fault.",
  untested: "No ordinary input could be compared with it.",
  inconclusive: "The dry runs that look for its cause gave no result.",
};

export const causeSentence = ({ cause, failsAlike }: Diagnosis): string =>
  failsAlike
    ? "Ordinary inputs fail in the same way, so the cause is the operation, or data that all its calls read."
    : CAUSE_SENTENCES[cause];

function versionText({ object, number, requestId, writer }: WrittenVersion): string {
  const by = [writer && `by ${writer}`, requestId && `in request ${requestId.slice(0, 12)}`].filter(Boolean).join(" ");
  return `${object} (version ${number}, ${by === "" ? "writer unknown" : `last written ${by}`})`;
}

/** Undefined unless the service itself is at fault. All such failures of one operation are one incident. */
export function operationFault(fact: Quarantined, versions: readonly WrittenVersion[]): IncidentFact | undefined {
  const { operation, check, requestId, evidence } = fact;
  const diagnosis = diagnosisOf(evidence);
  if (!diagnosis || !isServiceFault(diagnosis.cause)) return undefined;
  const { cause } = diagnosis;
  const objects = `${cause === "data" ? "It depends on" : "It read"} ${versions.map(versionText).join(", ")}.`;
  const isViolation = check === POLICY_CHECK;
  const detail = isViolation
    ? `A policy stopped a request that the operation's own code had let in. Nothing was written or revealed.`
    : [
        `A request failed the check “${checkTitle(check)}” (${check}).`,
        causeSentence(diagnosis),
        ...(versions.length > 0 ? [objects] : []),
      ].join(" ");
  const inOperation = diagnosis.failsAlike ? "on ordinary inputs" : "in its own code";
  const failure = `fails ${cause === "data" ? "on stored data" : inOperation} (${check})`;
  return {
    key: `${OPERATION_FAULT}:${operation}`,
    kind: OPERATION_FAULT,
    title: `${operation} ${isViolation ? "lets in requests that violate a policy" : failure}`,
    severity: "warning",
    subject: operation,
    detail,
    text: `${detail} Request ${requestId}: ${fact.detail.slice(0, DETAIL_MAX)}`,
    evidence: {
      operation,
      check,
      cause,
      requestId,
      applicationVersion: evidence.applicationVersion,
      objects: versions,
    },
  };
}

export function sharedAddress(address: string, requestId: string): IncidentFact {
  const detail =
    "Established callers use it too. If it is a proxy or a load balancer, name it with --trust-proxy, so that Redoubt sees each caller's own address";
  return {
    key: `${SHARED_ADDRESS}:${address}`,
    kind: SHARED_ADDRESS,
    title: `An attack came from the shared address ${address}, which was not blocked`,
    severity: "warning",
    subject: address,
    detail,
    text: `${detail}. Request ${requestId}`,
    evidence: { address, requestId },
  };
}
