/**
 * Tests shadow run results in the basic profile: fetches the starting versions from the home cluster's replicas, runs
 * the test and sends the verdict to the regulator. Only the verdict is kept, for a limited time.
 */
import {
  type ChangeRecord,
  type Digest,
  type DryRunResult,
  isGivenStateRun,
  type RecordMessage,
  type ServerName,
  type ShadowResultMessage,
  trimOldest,
  type Verdict,
  wantsDryRunResult,
} from "@redoubt/shared";
import { judgeBuiltIn } from "../built-in-verdicts.ts";
import { composeTest, GivenStates, OUTSIDE_GIVEN_STATE, type VersionSource } from "../compose-test.ts";
import { put, send } from "../core.ts";
import { digestTicket, summarize } from "../digests.ts";
import { dryRunResultOf } from "../dry-run-result.ts";
import { findRecordFlaw, hasRightInput } from "../well-formed.ts";
import { ProvenVersions, startingVersions } from "./before.ts";
import type { Engine, Step } from "./engine.ts";

const RUNS_MAX = 256;
const RUN_NAME_MAX = 256;
const RUNNING_PER_SENDER_MAX = 32;
const FETCH_RETRY_MS = 100;
const FETCHES_MAX = 50;
const PREFIX = "shadow:";

interface ShadowRun {
  readonly run: string;
  readonly from: ServerName;
  readonly record: ChangeRecord;
  readonly digest: Digest;
  readonly versions: ProvenVersions;
  stage: "fetching" | "testing" | "tested";
  verdict: Verdict | undefined;
  result?: DryRunResult;
  asked: number;
  againAt: number;
}

export class ShadowRuns {
  /** By test name. */
  readonly #runs = new Map<string, ShadowRun>();
  readonly given = new GivenStates();

  receive(engine: Engine, step: Step, from: ServerName, { run, record }: ShadowResultMessage): void {
    const { hasher } = engine.dependencies;
    if (run.length > RUN_NAME_MAX || findRecordFlaw(record) || !hasRightInput(hasher, record)) return;
    if (record.ticket.body.executionServer !== from) return;
    const { requestId } = record.ticket.body;
    const given = this.given.of(requestId);
    if (!given && isGivenStateRun(requestId)) return;
    const digest = summarize(hasher, [record]).digest;
    const test = `${PREFIX}${run}:${digest}`;
    const known = this.#runs.get(test);
    if (known) {
      if (known.verdict) sendVerdict(engine, step, known, known.verdict);
      return;
    }
    const running = [...this.#runs.values()].filter((other) => other.from === from && !other.verdict).length;
    if (running >= RUNNING_PER_SENDER_MAX) return;
    const versions = new ProvenVersions(hasher);
    const shadow: ShadowRun = {
      run,
      from,
      record,
      digest,
      versions,
      stage: "fetching",
      verdict: undefined,
      asked: 0,
      againAt: 0,
    };
    this.#runs.set(test, shadow);
    trimOldest(this.#runs, RUNS_MAX);
    if (this.#startTest(engine, step, test, shadow, given ?? versions)) return;
    if (given) this.#finish(engine, step, test, shadow, OUTSIDE_GIVEN_STATE);
    else this.#ask(engine, step, test, shadow);
  }

  #ask(engine: Engine, step: Step, test: string, shadow: ShadowRun): void {
    const { body } = shadow.record.ticket;
    const members = body.clusters.find((entry) => entry.cluster === body.home)?.members ?? [];
    const member = members[shadow.asked % members.length];
    if (shadow.asked++ >= FETCHES_MAX || member === undefined) {
      this.#finish(engine, step, test, shadow, {
        kind: "unable",
        detail: "no replica supplied its starting versions",
      });
      return;
    }
    shadow.againAt = step.now + FETCH_RETRY_MS;
    const versions = startingVersions(shadow.record);
    put(step, send("state-replica", member, { kind: "fetchRecord", digest: shadow.digest, versions }));
  }

  /** True when the record was for a shadow run. */
  receiveRecord(engine: Engine, step: Step, { digest, before }: RecordMessage): boolean {
    let isShadow = false;
    for (const [test, shadow] of this.#runs) {
      if (shadow.digest !== digest || shadow.stage !== "fetching") continue;
      isShadow = true;
      shadow.versions.add(before, startingVersions(shadow.record));
      this.#startTest(engine, step, test, shadow, shadow.versions);
    }
    return isShadow;
  }

  #startTest(engine: Engine, step: Step, test: string, shadow: ShadowRun, versions: VersionSource): boolean {
    const effect = composeTest(test, shadow.record, versions);
    if (!effect) return false;
    shadow.stage = "testing";
    if (wantsDryRunResult(effect.requestId)) shadow.result = dryRunResultOf(effect, shadow.record.reads);
    const verdict = judgeBuiltIn(engine.applications, effect);
    if (verdict) this.#finish(engine, step, test, shadow, verdict);
    else put(step, effect);
    return true;
  }

  /** Returns false if the test does not belong to a shadow run. */
  tested(engine: Engine, step: Step, test: string, verdict: Verdict): boolean {
    if (!test.startsWith(PREFIX)) return false;
    const shadow = this.#runs.get(test);
    if (shadow?.stage === "testing") this.#finish(engine, step, test, shadow, verdict);
    return true;
  }

  #finish(engine: Engine, step: Step, test: string, shadow: ShadowRun, verdict: Verdict): void {
    shadow.stage = "tested";
    shadow.verdict = verdict;
    if (verdict.kind === "unable") this.#runs.delete(test);
    sendVerdict(engine, step, shadow, verdict);
  }

  runTimers(engine: Engine, step: Step): void {
    for (const [test, shadow] of [...this.#runs])
      if (shadow.stage === "fetching" && step.now >= shadow.againAt) this.#ask(engine, step, test, shadow);
  }

  get wakeAt(): number | undefined {
    let at: number | undefined;
    for (const { stage, againAt } of this.#runs.values())
      if (stage === "fetching") at = Math.min(at ?? againAt, againAt);
    return at;
  }
}

function sendVerdict(
  engine: Engine,
  step: Step,
  { run, digest, from, record, result }: ShadowRun,
  verdict: Verdict,
): void {
  const ticketDigest = digestTicket(engine.dependencies.hasher, record.ticket.body);
  const whose = { executionServer: from, ticketDigest };
  const message = { kind: "shadowVerdict", run, verdict, resultDigest: digest, ...whose } as const;
  put(step, send("traffic-regulator", engine.epochs.regulator, result ? { ...message, result } : message));
}
