/**
 * Ingests the regulator's events (facts) in sequence order. Each is recorded before it is acknowledged, so none is lost
 * if either side crashes. Killing a discarded process cannot wait for the database, and is done on arrival.
 *
 * Recording is idempotent: row ids derive from the event, and feed events carry its number. An event that was being
 * recorded when the manager crashed therefore appears once.
 *
 * Events about many requests come in runs, such as a flood or a bulk decision. A run takes as many queries as one event.
 */
import { WakeLoop } from "@redoubt/delivery";
import { createHash } from "node:crypto";
import { type ManagerOpening, type ManagerStore, payloadKeyOf } from "@redoubt/database";
import {
  diagnosisOf,
  nameText,
  operationFault,
  orderedBy,
  outcomeOfFact,
  quarantineReasonOf,
  type WrittenVersion,
} from "@redoubt/protocol";
import {
  type Diagnosis,
  isDecided,
  type NumberedFact,
  type QuarantineReason,
  quarantineStateSchema,
  quarantineStates,
  REPAIR_OPERATION,
  type RegulatorFact,
  type ServerName,
  undecidedStates,
} from "@redoubt/shared";
import { z } from "zod";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import { type Cursor, FactQueue } from "./fact-queue.ts";
import { classify, evidenceOf } from "../review/finding.ts";

/** Events for one acknowledgement. The manager does nothing else while it builds the query for a run of them. */
const BATCH_MAX = 100;
/** The payloads in one query. */
const RUN_CHARACTERS_MAX = 1_000_000;
const PAYLOAD_BYTES_MAX = 256 * 1024;
const SETTING = "regulator.facts";
const DECIDED = quarantineStates.filter(isDecided);
/** A reopened request is never held: its client already has the rejection. */
const REOPENED = {
  to: "new",
  held: false,
  reviewer: null,
  claimedUntil: null,
  releaseRequestedBy: null,
  decidedBy: null,
  decidedAt: null,
  decisionNote: null,
} as const;

const cursorSchema = z.object({ number: z.number().int(), at: z.number() });

export interface FactsParts extends BaseParts<"database" | "feed"> {
  readonly incidents: Incidents;
  readonly regulator: Pick<RegulatorLink, "acknowledge" | "noteFact">;
  readonly nodeOf: (server: ServerName) => string;
  /** With values of the payload, if that is given. */
  readonly titleOf: (operation: string, payload?: string) => string;
  readonly severityOf: (reason: QuarantineReason) => "low" | "high";
  readonly writersOf: (objects: Diagnosis["objects"]) => Promise<WrittenVersion[]>;
  /** Fences a process immediately and kills it. Idempotent. */
  readonly discard: (server: ServerName, incarnation: string, because: string) => void;
  /** Stores what counts towards replacing a replica or an acceptance test server. Idempotent. */
  readonly misbehaved?: (fact: FactOf<"misbehaviour">) => void;
  readonly onFailure: (error: unknown) => void;
}

type FactOf<Kind extends RegulatorFact["kind"]> = Extract<RegulatorFact, { kind: Kind }>;

/** Consecutive events of one kind that are stored together. */
type Run = [NumberedFact, ...NumberedFact[]];

const isoOf = (at: number): string => new Date(at).toISOString();

export class FactIntake {
  readonly #parts: FactsParts;
  #cursor: Cursor | undefined;
  readonly #queue = new FactQueue();
  readonly #loop = new WakeLoop(async () => void (await this.#work().catch(this.#parts.onFailure)));
  /** Writes that must finish before their events are acknowledged. */
  #unfinished: Promise<unknown>[] = [];

  constructor(parts: FactsParts) {
    this.#parts = parts;
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    const parsed = cursorSchema.safeParse(settings.get(SETTING));
    this.#cursor = parsed.success ? parsed.data : { number: 0, at: 0 };
    this.#loop.wake();
  }

  take(facts: readonly NumberedFact[], oldest = 1): void {
    for (const { fact } of facts) {
      if (fact.kind !== "discardServer") continue;
      this.#parts.discard(fact.server, fact.incarnation, `check ${fact.check}, request ${fact.requestId}`);
    }
    this.#queue.add(facts, oldest);
    this.#loop.wake();
  }

  async #work(): Promise<void> {
    while (this.#cursor) {
      const { facts, hasRead } = this.#queue.take(this.#cursor, BATCH_MAX);
      // A cursor from an earlier journal would acknowledge unread events.
      if (!hasRead) break;
      for (const run of runsOf(facts)) await this.#record(run);
      await this.#acknowledge(this.#cursor);
    }
  }

  async #acknowledge(cursor: Cursor): Promise<void> {
    await Promise.all(this.#unfinished.splice(0));
    await this.#parts.database.persistently((store) => store.settings.set(SETTING, cursor, "manager", new Date()));
    this.#parts.regulator.acknowledge(cursor.number);
  }

  async #record(run: Run): Promise<void> {
    const { database, feed, incidents, regulator, nodeOf, titleOf } = this.#parts;
    await database.persistently((store) => this.#applyRows(store, run));
    const exonerations = new Map<string, string>();
    for (const { number, at, fact } of run) {
      if (fact.kind === "quarantined") await this.#reportFault(fact);
      const outcome = outcomeOfFact(fact, { nodeOf, titleOf, isoOf, payloadKeyOf });
      this.#unfinished.push(feed.recordOnce(`regulator ${number}:${at}`, ...outcome.events));
      if (fact.kind === "misbehaviour") this.#parts.misbehaved?.(fact);
      if (outcome.report) this.#unfinished.push(incidents.report(outcome.report));
      if (outcome.close) this.#unfinished.push(incidents.close(outcome.close.key, outcome.close.text));
      if (outcome.exonerates) exonerations.set(outcome.exonerates.requestId, outcome.exonerates.text);
      regulator.noteFact(fact);
      this.#cursor = { number, at };
    }
    if (exonerations.size > 0) this.#exonerate(exonerations);
  }

  /** Precedes the request's own event, which joins this incident. */
  async #reportFault(fact: FactOf<"quarantined">): Promise<void> {
    const objects = diagnosisOf(fact.evidence)?.objects ?? [];
    const fault = operationFault(fact, objects.length === 0 ? [] : await this.#parts.writersOf(objects));
    if (fault) await this.#parts.incidents.report(fault);
  }

  #exonerate(reasons: ReadonlyMap<string, string>): void {
    const { incidents, feed, nodeOf } = this.#parts;
    const exonerated = incidents.exonerate(reasons, (server, requestId, cause) => {
      void feed.record({
        kind: "server.discarded",
        severity: "info",
        server,
        component: "execution-server",
        node: nodeOf(server),
        requestId,
        verdict: "exonerated",
        cause,
      });
    });
    this.#unfinished.push(exonerated);
  }

  async #applyRows(store: ManagerStore, run: Run): Promise<void> {
    const [{ number, at: atMs, fact }] = run;
    const [name, at] = [`${number}:${atMs}`, new Date(atMs)];
    switch (fact.kind) {
      case "quarantined":
        await this.#addQuarantined(store, run);
        return;
      case "quarantineChanged":
        await this.#decide(store, run, fact, at);
        return;
      case "hostBlocked":
        await addBlocks(store, fact, name, at);
        return;
      case "hostUnblocked":
        await liftBlocks(store, fact, at);
        return;
      case "signatureLearned":
        await addSignature(store, fact, at);
        await store.quarantine.noteSignature(fact.requestId, fact.signature);
        return;
      case "signatureChanged":
        if (fact.change === "learned") await store.quarantine.noteSignature(fact.requestId, fact.signature);
        // Only exact signatures have rows.
        if (fact.change === "removed") await store.screening.revokeSignatures([fact.signature], at);
        return;
      case "attributed":
        await store.attributions.add(rowId(name, fact.kind), fact, at);
        return;
      case "requestExonerated":
        await store.screening.liftBlocksOf(fact.requestId, "exonerated", at);
        if (fact.signatures) await store.screening.revokeSignatures(fact.signatures, at);
        else await store.screening.revokeSignaturesOf(fact.requestId, at);
    }
  }

  async #addQuarantined({ quarantine }: ManagerStore, run: Run): Promise<void> {
    const rows = run.flatMap(({ fact, at }) =>
      fact.kind === "quarantined" ? this.#quarantineRow(fact, new Date(at)) : [],
    );
    // An existing row means that the request was held, released, and has failed again.
    for (const row of await quarantine.addAll(rows)) await quarantine.takeBack(row);
  }

  #quarantineRow(fact: FactOf<"quarantined">, at: Date) {
    const { titleOf, severityOf } = this.#parts;
    const { requestId, attempt, operation, clientId, host, check, detail, executionServer, payload, evidence } = fact;
    const reason = quarantineReasonOf(fact.reason);
    const stored = { detail, executionServer, evidence, reason: fact.reason };
    return {
      ...classify({ reason, check, detail: stored }),
      requestId,
      attempt,
      operation,
      title: titleOf(operation, payload),
      client: clientId === "" ? null : clientId,
      host,
      reason,
      check: evidenceOf({ reason, check, detail: stored }).check,
      class: "malformed" as const,
      severity: severityOf(reason),
      detail: stored,
      // The input of a repair has stored values, credentials among them.
      payload: Buffer.from(operation === REPAIR_OPERATION ? "{}" : payload).subarray(0, PAYLOAD_BYTES_MAX),
      payloadKey: payloadKeyOf(operation, payload),
      at,
      held: fact.state === "held",
      expiresAt: fact.heldUntil === undefined ? null : new Date(fact.heldUntil),
      signatureId: typeof evidence.signature === "string" ? evidence.signature : null,
    };
  }

  /** The command's ID includes its author (`<id>/<name>`), so the author survives a manager crash. */
  async #decide(store: ManagerStore, run: Run, { state, order }: FactOf<"quarantineChanged">, at: Date): Promise<void> {
    const changes = run.flatMap(({ fact }) => (fact.kind === "quarantineChanged" ? fact : []));
    const requestIds = changes.map(({ requestId }) => requestId);
    await store.openReviews.linkRuns(
      changes.flatMap(({ requestId, runsAs = requestId }) => (runsAs === requestId ? [] : { requestId, runsAs })),
    );
    const decidedBy = state === "expired" ? null : order.slice(order.indexOf("/") + 1) || "administrator";
    const before =
      state === "new"
        ? await store.openReviews.transitionAll(requestIds, DECIDED, REOPENED)
        : await store.openReviews.transitionAll(requestIds, undecidedStates, { to: state, decidedBy, decidedAt: at });
    const by = decidedBy === null ? "its time being over" : nameText(decidedBy);
    const events = changes.flatMap(({ requestId, runsAs }) => {
      const from = quarantineStateSchema.safeParse(before.get(requestId)).data;
      const change = { requestId, to: state, by, ...(state === "released" && { runs: runsAs !== undefined }) };
      return from ? ({ kind: "quarantine.changed", severity: "notice", from, ...change } as const) : [];
    });
    this.#unfinished.push(this.#parts.feed.record(...events));
  }
}

function runsOf(facts: readonly NumberedFact[]): Run[] {
  const runs: Run[] = [];
  let characters = 0;
  for (const next of facts) {
    const run = runs.at(-1);
    const size = next.fact.kind === "quarantined" ? next.fact.payload.length : 0;
    characters += size;
    if (run && characters <= RUN_CHARACTERS_MAX && continues(run[0], next)) run.push(next);
    else {
      runs.push([next]);
      characters = size;
    }
  }
  return runs;
}

function continues({ fact: first, at }: NumberedFact, { fact, at: nextAt }: NumberedFact): boolean {
  if (first.kind === "quarantineChanged" && fact.kind === "quarantineChanged")
    return fact.state === first.state && fact.order === first.order && nextAt === at;
  return first.kind === "quarantined" && fact.kind === "quarantined";
}

const rowId = (name: string, kind: string): string =>
  createHash("sha256").update(`${name}:${kind}`).digest("hex").slice(0, 32);

async function addBlocks(store: ManagerStore, fact: FactOf<"hostBlocked">, name: string, at: Date): Promise<void> {
  const wanted = [
    { kind: "principal" as const, value: fact.principal },
    { kind: "address" as const, value: fact.address },
  ];
  for (const { kind, value } of wanted) {
    if (value === undefined || value === "") continue;
    const block = {
      id: rowId(name, kind),
      kind,
      value,
      reason: fact.by === undefined ? fact.reason : `by ${orderedBy(fact.by)}: ${fact.reason}`,
      requestId: fact.requestId ?? null,
      at,
      expiresAt: fact.until === undefined ? null : new Date(fact.until),
    };
    // A later manual block of the same name replaces the earlier one.
    if (fact.requestId === undefined) await store.screening.liftOrdered(kind, value, at);
    await addOnce(() => store.screening.block(block));
  }
}

async function liftBlocks(store: ManagerStore, fact: FactOf<"hostUnblocked">, at: Date): Promise<void> {
  const { principal, address, requestId } = fact;
  const by = orderedBy(fact.by);
  if (principal !== undefined) await store.screening.liftBlocks("principal", principal, by, at, requestId);
  if (address !== undefined) await store.screening.liftBlocks("address", address, by, at, requestId);
}

async function addSignature(store: ManagerStore, fact: FactOf<"signatureLearned">, at: Date): Promise<void> {
  await store.screening.addSignature({
    id: fact.signature,
    operation: fact.operation,
    pattern: { kind: "exact-digest" },
    mode: "enforce",
    requestId: fact.requestId,
    createdBy: "traffic-regulator",
    createdAt: at,
    expiresAt: null,
  });
}

/** Keeps an existing row, because the event is then a duplicate. */
async function addOnce(add: () => Promise<unknown>): Promise<void> {
  try {
    await add();
  } catch (error) {
    if ((error as { code?: unknown }).code !== "P2002") throw error;
  }
}
