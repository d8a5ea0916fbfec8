/** Replays a quarantined or withheld request on a loaded application version, as a dry run, and notes the verdict on the request. */
import { type ReplayRequestMessage, type RequestId, splitMismatch } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { ApplicationVersions } from "../../application/versions/application-versions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { differenceOf, shownMismatch } from "./difference.ts";
import { describeChanges } from "./replay-changes.ts";
import type { QuarantineReplay, ReplayVersion } from "./replay-types.ts";
import { verdictAdvice, verdictSentence, verdictSummary, versionName } from "./replay-verdict.ts";

export interface ReplayOrder {
  readonly requestId: RequestId;
  /** The version's hash; default: the current version. */
  readonly version?: string | undefined;
  readonly unmask: boolean;
}

interface ReplayParts extends BaseParts<"database" | "regulator"> {
  readonly applications: ApplicationVersions;
}

export class Replays {
  readonly #parts: ReplayParts;

  constructor(parts: ReplayParts) {
    this.#parts = parts;
  }

  /** The versions that a request can be replayed on: the current one, the candidate, then earlier ones. */
  versions(): ReplayVersion[] {
    const { applications } = this.#parts;
    const { current, candidate, deployed } = applications;
    const earlier = deployed.filter((hash) => hash !== current).reverse();
    return [current, ...(candidate === undefined ? [] : [candidate]), ...earlier].map((hash) => ({
      hash,
      version: applications.contractOf(hash).version,
      role: hash === current ? "current" : hash === candidate ? "candidate" : "earlier",
    }));
  }

  /** `summary` has no values of the request or the state. */
  async run(order: ReplayOrder, actor: Actor): Promise<{ replay: QuarantineReplay; summary: string }> {
    const { database, regulator, applications } = this.#parts;
    const { requestId, unmask } = order;
    const request = await this.#requestOf(requestId);
    const version = this.#versionOf(order.version ?? applications.current);
    const { contracts } = applications;
    const { operation } = request;
    const answer = await regulator.replay({ requestId, ...request, applicationVersion: version.hash });
    const { detail, mismatch } = splitMismatch(answer.kind === "failed" ? answer.detail : "");
    const outcome = answer.kind === "failed" ? { ...answer, detail } : answer;
    const described = outcome.kind === "failed" ? differenceOf(outcome) : null;
    const at = new Date();
    const summary = `on ${versionName(version)}: ${verdictSummary(outcome)}`;
    if (!request.isWithheld)
      await database.answering(({ quarantine }) =>
        quarantine.addNote([requestId], { at, by: actor.name, text: `replayed ${summary}` }),
      );
    const result = "result" in outcome ? outcome.result : undefined;
    const view = { contracts, operation, hasPassed: outcome.kind === "passed", unmask };
    const replay: QuarantineReplay = {
      requestId,
      at: at.toISOString(),
      version,
      outcome: outcome.kind,
      check: "check" in outcome ? outcome.check : null,
      difference: mismatch ? shownMismatch(mismatch, contracts, unmask) : described,
      sentence: verdictSentence(outcome, version),
      advice: verdictAdvice(outcome, version),
      executionServer: outcome.server === "" ? null : outcome.server,
      testers: [...outcome.testers],
      durationMs: Math.round(outcome.ms),
      changes: result ? describeChanges(result, view) : null,
    };
    return { replay, summary };
  }

  async #requestOf(
    requestId: RequestId,
  ): Promise<Pick<ReplayRequestMessage, "operation" | "inputText" | "principal" | "isWithheld">> {
    const { database, regulator } = this.#parts;
    const [row, payload] = await database.answering(({ quarantine }) =>
      Promise.all([quarantine.get(requestId), quarantine.payload(requestId)]),
    );
    if (row) {
      if (!payload) throw new AdministrationError("not-found", "Retention has erased its payload.", "requestId");
      return {
        operation: row.operation,
        inputText: Buffer.from(payload).toString("utf8"),
        principal: row.client ?? "",
      };
    }
    const [pending] = (await regulator.readLog("L3", 1, requestId)).entries;
    if (!pending?.withheldFor)
      throw new AdministrationError("not-found", "No quarantined request has this id.", "requestId");
    return {
      operation: String(pending.operation),
      inputText: "null",
      principal: String(pending.clientId),
      isWithheld: true,
    };
  }

  #versionOf(hash: string): ReplayVersion {
    const version = this.versions().find((each) => each.hash === hash);
    if (version) return version;
    const text = "version: it is neither deployed nor the candidate. Load it with redoubt app candidate FOLDER.";
    throw new AdministrationError("not-found", text, "version");
  }
}
