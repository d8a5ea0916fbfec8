/**
 * Signatures and the switches for learning and blocking. The regulator owns the learned signatures, so they are read from
 * it and changed there. Exact signatures also have rows in the database. The switches are cluster settings, which are
 * sent with the regulator's configuration.
 */
import { maskedNames } from "@redoubt/application/internal";
import type { ContractJson } from "@redoubt/application/internal";
import type { ManagerOpening } from "@redoubt/database";
import { matchesPattern } from "@redoubt/protocol";
import {
  type DefenceSwitches,
  isLearnedSignatureId,
  type LearnedMode,
  type LearningReport,
  type RequestId,
  type ScreenedRequest,
  type SignatureAnswer,
  type SignatureAnswerMessage,
  type SignatureQuestion,
  trimOldest,
} from "@redoubt/shared";
import { z } from "zod";
import { type InputForms, inputFormsOf } from "../../../applications/input-forms.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { serialQueue } from "../../../runtime/async/promises.ts";
import type { ServerProcess } from "../../../runtime/server-process.ts";
import { type Actor, AdministrationError, UnconfirmedOrder } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { BacktestOrder, Backtests } from "../backtest/backtests.ts";
import type { Backtest } from "../backtest/types.ts";
import { Questions } from "../../links/questions.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { exactRow, learnedRow, progressOf, type Reader } from "./signature-rows.ts";
import { type LearningProgress, pausables, type Pause, type SanctionPolicy, type SignatureOverview } from "./types.ts";

const SETTING = "screening.paused";
const POLICY_SETTING = "sanctions.policy";
const ANSWER_TIMEOUT_MS = 3_000;
const BACKTESTED_MAX = 1_000;
const pausesSchema = z.array(
  z.object({ what: z.enum(pausables), by: z.string(), since: z.string(), reason: z.string() }),
);

export interface SignaturesParts {
  readonly cluster: Pick<ClusterFile, "strictPaper">;
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly regulator: Pick<RegulatorLink, "name" | "setSwitches">;
  readonly server: Pick<ServerProcess, "send">;
  readonly applications: {
    /** The contracts of all known versions. */
    readonly contracts: readonly ContractJson[];
    readonly current: string;
    contractOf(hash: string): ContractJson;
  };
}

interface ModeChange {
  readonly signatureId: string;
  readonly mode: LearnedMode;
  readonly skipBacktest: boolean;
}

export class Signatures {
  readonly #parts: SignaturesParts;
  readonly #questions = new Questions<SignatureAnswer>();
  readonly #backtested = new Set<string>();
  #pauses: readonly Pause[] = [];
  #isStrict = false;
  /** Changes of the switches run in turn, so that the last one stored is the one in force. */
  readonly #serially = serialQueue();

  constructor(parts: SignaturesParts) {
    this.#parts = parts;
  }

  /** Must precede the first configuration, which would otherwise resume what is paused. */
  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#isStrict = settings.get(POLICY_SETTING) === "strict";
    this.#apply(pausesSchema.safeParse(settings.get(SETTING) ?? []).data ?? []);
  }

  take({ query, answer }: SignatureAnswerMessage): void {
    this.#questions.answer(query, answer);
  }

  get pauses(): Pause[] {
    return [...this.#pauses];
  }

  /** `isApplied` is false if the regulator has not confirmed it. It is stored, and applies once the regulator is back. */
  async pause(
    { what, paused, reason }: { readonly what: Pause["what"]; readonly paused: boolean; readonly reason: string },
    { name: by }: Actor,
  ): Promise<{ paused: Pause[]; isApplied: boolean }> {
    const switches = await this.#change(async () => {
      const others = this.#pauses.filter((pause) => pause.what !== what);
      const pauses = paused ? [...others, { what, by, since: new Date().toISOString(), reason }] : others;
      await this.#parts.database.answering((store) => store.settings.set(SETTING, pauses, by, new Date()));
      this.#apply(pauses);
    });
    const isApplied = (what === "learning" ? switches?.isLearningPaused : switches?.isBlockingPaused) === paused;
    return { paused: this.pauses, isApplied };
  }

  get policy(): SanctionPolicy {
    const isFixed = this.#parts.cluster.strictPaper;
    return { policy: isFixed || this.#isStrict ? "strict" : "gradual", isFixed };
  }

  /** `isApplied` has the same meaning as for {@link pause}. */
  async setPolicy(policy: SanctionPolicy["policy"], { name }: Actor): Promise<SanctionPolicy & { isApplied: boolean }> {
    const isStrict = policy === "strict";
    if (this.policy.isFixed && !isStrict)
      throw new AdministrationError("refused", "The cluster runs with --strict-paper, so its policy is always strict.");
    const switches = await this.#change(async () => {
      await this.#parts.database.answering((store) => store.settings.set(POLICY_SETTING, policy, name, new Date()));
      this.#isStrict = isStrict;
      this.#apply(this.#pauses);
    });
    return { ...this.policy, policy, isApplied: switches?.isStrictForEndUsers === isStrict };
  }

  /** Resolves with the switches that the regulator acts on afterwards, if it answers. */
  async #change(save: () => Promise<void>): Promise<DefenceSwitches | undefined> {
    await this.#serially(save);
    return (await this.#tryToAsk({ kind: "screened", requestIds: [] }))?.switches;
  }

  #apply(pauses: readonly Pause[]): void {
    this.#pauses = pauses;
    const has = (wanted: Pause["what"]): boolean => pauses.some(({ what }) => what === wanted);
    this.#parts.regulator.setSwitches({
      isLearningPaused: has("learning"),
      isBlockingPaused: has("blocking"),
      isStrictForEndUsers: this.#isStrict,
    });
  }

  async overview(actor: Actor): Promise<SignatureOverview> {
    const reader = this.#readerOf(actor);
    const [exact, reported] = await Promise.all([this.#exactRows(), this.#tryToAsk({ kind: "reports" })]);
    const signatures = exact.map(exactRow);
    // Undefined once the regulator has failed to answer.
    let hasMore: boolean | undefined = reported && true;
    for (let after = ""; hasMore;) {
      const next = await this.#tryToAsk({ kind: "list", after });
      for (const signature of next?.signatures ?? []) {
        signatures.push(learnedRow(signature, next?.applicationVersion, reader));
        after = signature.id;
      }
      hasMore = next?.hasMore;
    }
    return {
      asOf: new Date().toISOString(),
      signatures: signatures.sort((one, other) => other.learnedAt.localeCompare(one.learnedAt)),
      isComplete: hasMore === false,
      learning: (reported?.reports ?? []).map((report) => progressOf(report, reader)),
      paused: this.pauses,
    };
  }

  /** Not masked. Null if the request was never considered for learning, or its report has been dropped. */
  async learning(requestId: RequestId): Promise<LearningReport | null> {
    return (await this.#ask({ kind: "reports", requestId })).reports?.[0] ?? null;
  }

  async progress(requestId: RequestId, actor: Actor): Promise<LearningProgress | null> {
    const report = await this.learning(requestId);
    return report && progressOf(report, this.#readerOf(actor));
  }

  async screened(requestIds: readonly RequestId[]): Promise<readonly ScreenedRequest[]> {
    return (await this.#ask({ kind: "screened", requestIds })).screened ?? [];
  }

  async backtest(id: string, backtests: Pick<Backtests, "start">, actor: Actor): Promise<Backtest> {
    const matches = isLearnedSignatureId(id) ? await this.#learnedMatcher(id) : await this.#exactMatcher(id);
    const onDone = (): void => {
      this.#backtested.add(id);
      trimOldest(this.#backtested, BACKTESTED_MAX);
    };
    return backtests.start({ subject: `signature ${id}`, matches, onDone }, actor.name);
  }

  async #learnedMatcher(id: string): Promise<BacktestOrder["matches"]> {
    const { pattern } = await this.#learned(id);
    const { normaliseInput } = this.#inputForms();
    return ({ operation, clientId: principal, inputText }) =>
      operation === pattern.operation &&
      matchesPattern(pattern, { operation, principal, input: JSON.parse(normaliseInput(operation, inputText)) });
  }

  async #exactMatcher(id: string): Promise<BacktestOrder["matches"]> {
    const row = (await this.#exactRows()).find((each) => each.id === id);
    if (!row) throw notFound();
    const payload = await this.#parts.database.answering((store) => store.quarantine.payload(row.requestId ?? ""));
    if (!payload) throw new AdministrationError("refused", "The attack's payload is no longer stored.");
    const { normaliseInput } = this.#inputForms();
    const text = normaliseInput(row.operation, Buffer.from(payload).toString("utf8"));
    return ({ operation, inputText }) => operation === row.operation && normaliseInput(operation, inputText) === text;
  }

  #inputForms(): InputForms {
    const { applications } = this.#parts;
    return inputFormsOf(applications.contractOf(applications.current));
  }

  async setMode({ signatureId: id, mode, skipBacktest }: ModeChange, actor: Actor): Promise<{ mode: LearnedMode }> {
    if (id.startsWith("exact-"))
      throw new AdministrationError("refused", "An exact signature is always enforced. It can only be removed.");
    const signature = await this.#learned(id);
    const isNewlyEnforced = mode === "enforce" && signature.mode !== mode && signature.isConfirmed;
    if (isNewlyEnforced && !skipBacktest && !this.#backtested.has(id))
      throw new AdministrationError("refused", "Backtest the signature before you enforce it.");
    await this.#command({ kind: "setMode", id, mode, by: actor.name });
    return { mode };
  }

  async remove(id: string, actor: Actor): Promise<{ signatureId: string }> {
    await this.#command({ kind: "remove", id, by: actor.name });
    // The regulator's event does the same, but may arrive after the caller's next listing.
    await this.#parts.database.answering((store) => store.screening.revokeSignatures([id], new Date()));
    return { signatureId: id };
  }

  #exactRows() {
    return this.#parts.database.answering((store) => store.screening.signatures());
  }

  async #learned(id: string) {
    const [signature] = (await this.#ask({ kind: "get", id })).signatures ?? [];
    if (!signature) throw notFound();
    return signature;
  }

  #readerOf({ role }: Actor): Reader {
    return {
      mayReadPayloads: isAllowed(role, "payload.unmask"),
      confidential: maskedNames(this.#parts.applications.contracts),
    };
  }

  async #command(question: SignatureQuestion): Promise<void> {
    const answer = await this.#tryToAsk(question);
    if (!answer) throw new UnconfirmedOrder();
    if (answer.refusal === "not-found") throw notFound();
    if (answer.refusal === "not-primary") throw unavailable();
    if (answer.refusal === "not-confirmed")
      throw new AdministrationError(
        "refused",
        "Shadow runs have not confirmed this signature, so it cannot reject. To reject such requests, write a screening rule.",
      );
  }

  async #ask(question: SignatureQuestion): Promise<SignatureAnswer> {
    const answer = await this.#tryToAsk(question);
    if (!answer) throw unavailable();
    return answer;
  }

  #tryToAsk(question: SignatureQuestion): Promise<SignatureAnswer | undefined> {
    const { query, answer } = this.#questions.ask(ANSWER_TIMEOUT_MS);
    this.#parts.server.send(this.#parts.regulator.name, { kind: "signatureQuestion", query, question });
    return answer;
  }
}

const notFound = (): AdministrationError =>
  new AdministrationError("not-found", "There is no signature with this ID.", "signatureId");

const unavailable = (): AdministrationError =>
  new AdministrationError("unavailable", "The traffic regulator does not answer; try again in a moment.");
