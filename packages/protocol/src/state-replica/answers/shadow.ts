/**
 * Tests the result of a shadow run against the versions stored here and returns a verdict (docs/internals/protocol.md §6). The
 * result is not stored.
 */
import {
  type Digest,
  type DryRunResult,
  isGivenStateRun,
  type ServerName,
  type ShadowResultMessage,
  trimOldest,
  type Verdict,
  wantsDryRunResult,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { composeTest as composeGivenTest, GivenStates, OUTSIDE_GIVEN_STATE } from "../../compose-test.ts";
import { put, send } from "../../core.ts";
import { dryRunResultOf } from "../../dry-run-result.ts";
import { shadowRunName } from "../../shadow-run-name.ts";
import { examineBatch, examineTicket, refuse } from "../admission/examination.ts";
import { sendRefusal } from "../admission/refusals.ts";
import type { Replica, Step } from "../context.ts";
import { withRecords } from "../storage/record-reads.ts";
import { composeTest, runTest } from "./acceptance-tests.ts";

const RUNS_MAX = 256;
const RUN_NAME_MAX = 256;
const RUNNING_PER_SENDER_MAX = 32;
const PREFIX = "shadow:";

interface ShadowTest {
  readonly run: string;
  readonly from: ServerName;
  readonly ticketDigest: Digest;
  readonly resultDigest: Digest;
  verdict: Verdict | undefined;
  result?: DryRunResult;
}

export class ShadowTests {
  /** By run and result; a run repeated with another result is tested too. */
  readonly #tests = new Map<string, ShadowTest>();
  readonly given = new GivenStates();

  receive(replica: Replica, step: Step, from: ServerName, { run, record }: ShadowResultMessage): void {
    if (!replica.configuration.hostsAcceptanceTests || run.length > RUN_NAME_MAX) return;
    // Only the named server's result counts. Otherwise the regulator retries or abandons the run.
    const ticket = examineTicket(replica.examiner, from, record.ticket);
    if (ticket.kind === "refuse") sendRefusal(replica, step, from, record.ticket.body, ticket);
    if (ticket.kind !== "examined") return;
    const { ticketDigest } = ticket;
    const { body } = record.ticket;
    replica.budgets.grant(from, body, step);
    if (run !== shadowRunName(body)) {
      const refusal = refuse("malformed", "a result for a different shadow run", "fabricated-reply");
      sendRefusal(replica, step, from, body, refusal, () => ({ ticketDigest }));
      return;
    }
    const examined = examineBatch(replica.examiner, from, [record]);
    const given = this.given.of(body.requestId);
    // The regulator resends the run, and a missing key, application version or state will have arrived by then.
    if (!given && isGivenStateRun(body.requestId)) return;
    if (examined.kind === "keyMissing" || examined.kind === "versionMissing") return;
    if (examined.kind === "refuse") {
      const verdict = { kind: "fail", check: examined.reason, detail: examined.detail } as const;
      sendVerdict(replica, step, { run, from, ticketDigest, resultDigest: ZERO_DIGEST }, verdict);
      return;
    }
    const test = `${PREFIX}${run}:${examined.summary.digest}`;
    const known = this.#tests.get(test);
    if (known) {
      if (known.verdict) sendVerdict(replica, step, known, known.verdict);
      return;
    }
    const running = [...this.#tests.values()].filter((other) => other.from === from && !other.verdict).length;
    if (running >= RUNNING_PER_SENDER_MAX) return;
    const shadow: ShadowTest = { run, from, ticketDigest, resultDigest: examined.summary.digest, verdict: undefined };
    this.#tests.set(test, shadow);
    trimOldest(this.#tests, RUNS_MAX);
    if (given) {
      const effect = composeGivenTest(test, record, given);
      shadow.result = effect && dryRunResultOf(effect, record.reads);
      if (effect) put(step, effect);
      else this.tested(replica, step, test, OUTSIDE_GIVEN_STATE);
      return;
    }
    if (wantsDryRunResult(body.requestId))
      withRecords(replica, step, (_later, needs) => {
        const effect = composeTest(replica, test, record, needs);
        if (effect) shadow.result = dryRunResultOf(effect, record.reads);
      });
    runTest(replica, step, test, record, (later, verdict) => this.tested(replica, later, test, verdict));
  }

  /** Returns false if the test does not belong to a shadow run. */
  tested(replica: Replica, step: Step, test: string, verdict: Verdict): boolean {
    if (!test.startsWith(PREFIX)) return false;
    const shadow = this.#tests.get(test);
    if (!shadow) return true;
    if (verdict.kind === "unable") this.#tests.delete(test);
    else shadow.verdict = verdict;
    sendVerdict(replica, step, shadow, verdict);
    return true;
  }
}

function sendVerdict(
  replica: Replica,
  step: Step,
  { run, from, ticketDigest, resultDigest, result }: Omit<ShadowTest, "verdict">,
  verdict: Verdict,
): void {
  const message = { kind: "shadowVerdict", run, verdict, resultDigest, executionServer: from, ticketDigest } as const;
  put(step, send("traffic-regulator", replica.regulator.server, result ? { ...message, result } : message));
}
