/**
 * A deployment that changes the board's indexes. The steps are those of the real manager; this carries them out in virtual
 * time, and now and then crashes and continues from what it has saved.
 */
import { BATCH_OBJECT } from "@redoubt/application/internal";
import {
  BUILD_START,
  type BuildOutcome,
  type BuildProgress,
  type BuildSteps,
  buildIndexes,
  type CallResult,
  dropIndexes,
  type IndexBuildStep,
  type RespondEffect,
} from "@redoubt/protocol";
import {
  type AnyMessage,
  type ApplicationChoice,
  type ChangedObjects,
  type ChangedObjectsQuery,
  canonicalJson,
  INDEX_BUILD_OPERATION,
  INDEX_DROP_OPERATION,
  INDEX_PRINCIPAL,
} from "@redoubt/shared";
import { type BoardDeployment, boardDeployment, type DeploymentName, firstVersionOf } from "../board/versions.ts";
import { type SeededRandom, seededRandom } from "../random.ts";
import type { VirtualTime } from "../runtime/virtual-time.ts";
import type { SimulatedManager } from "./manager.ts";
import type { MasterDatabases } from "./master-databases.ts";

export interface DeploymentPlan {
  readonly name: DeploymentName;
  readonly startMs: number;
  readonly batchSize: number;
  /** When the manager crashes, counted from the start. */
  readonly crashesMs: readonly number[];
  /** How long its first proposal of the new version takes, which may be longer than the regulator's pause. */
  readonly firstSwitchMs: number;
}

interface DeploymentShape {
  readonly deployment?: DeploymentPlan;
  readonly hasLocalIndexes?: boolean;
}

export interface DeploymentRecord {
  readonly versions: BoardDeployment;
  readonly name: DeploymentName;
  readonly outcome: BuildOutcome["kind"] | undefined;
  readonly cleanup: BuildOutcome["kind"] | undefined;
}

interface DeploymentDependencies {
  readonly time: VirtualTime;
  readonly admit: (input: { readonly kind: string } & Record<string, unknown>) => void;
  readonly list: (query: ChangedObjectsQuery) => ChangedObjects | undefined;
  readonly choose: (choice: ApplicationChoice | undefined) => void;
  readonly count: (kind: string) => void;
}

export function deployedVersions(shape: DeploymentShape): string[] {
  const deployment = shape.deployment && boardDeployment(firstVersionOf(shape), shape.deployment.name);
  return deployment ? [deployment.serving, deployment.builder] : [];
}

const CALL_TIMEOUT_MS = 1_500;

type Answer = (value?: unknown) => void;

export class SimulatedDeployment {
  readonly #plan: DeploymentPlan;
  readonly #versions: BoardDeployment;
  readonly #random: SeededRandom;
  readonly #world: DeploymentDependencies;
  /** These four survive a crash. */
  #progress: BuildProgress = BUILD_START;
  #afterStep: string | undefined;
  #outcome: BuildOutcome["kind"] | undefined;
  #cleanup: BuildOutcome["kind"] | undefined;
  #life = 0;
  #calls = 0;
  #switches = 0;
  #call: { readonly key: string; readonly answer: Answer } | undefined;
  #onSwitch: Answer | undefined;

  constructor(plan: DeploymentPlan, versions: BoardDeployment, random: SeededRandom, world: DeploymentDependencies) {
    this.#plan = plan;
    this.#versions = versions;
    this.#random = random;
    this.#world = world;
    for (const afterMs of [0, ...plan.crashesMs]) world.time.later(plan.startMs + afterMs, () => this.#begin());
  }

  get record(): DeploymentRecord {
    return { versions: this.#versions, name: this.#plan.name, outcome: this.#outcome, cleanup: this.#cleanup };
  }

  get done(): boolean {
    return this.#cleanup !== undefined;
  }

  receive(message: AnyMessage): void {
    if (message.kind !== "applicationStatus" || this.#afterStep === undefined) return;
    const isAccepted = message.current !== this.#versions.first;
    if (!isAccepted && message.refusedStep !== this.#afterStep) return;
    this.#world.count(isAccepted ? "indexSwitches" : "indexSwitchesRefused");
    this.#afterStep = undefined;
    this.#world.choose(isAccepted ? this.#choice : undefined);
    this.#onSwitch?.(isAccepted);
  }

  responded({ exchange, status, bodyText }: RespondEffect): void {
    if (this.#call?.key !== exchange) return;
    const { key, answer } = this.#call;
    const isFinal = bodyText.includes("cannot be used again") && !bodyText.includes("/too-many-attempts");
    const failure: CallResult = isFinal ? { kind: "failed", detail: bodyText } : { kind: "retry" };
    const result = status === 200 ? { kind: "done", key, reply: JSON.parse(bodyText) } : failure;
    this.#world.time.later(this.#random.between(0.05, 2), () => answer(result));
  }

  get #choice(): ApplicationChoice {
    return { order: 1, current: this.#versions.serving, replaces: this.#versions.first, trialRequests: 0 };
  }

  /** Also after a crash. */
  #begin(): void {
    if (this.done) return;
    if (this.#life++ > 0) this.#world.count("indexBuildRestarts");
    if (this.#afterStep === undefined) this.#run();
    else this.#onSwitch = (isAccepted) => (isAccepted ? this.#ended("done") : this.#run());
  }

  #run(): void {
    const { batchSize } = this.#plan;
    const { scanned, obsolete, abandoned } = this.#versions.scope;
    const plan = { progress: this.#progress, now: () => this.#world.time.now, batchSize };
    if (this.#outcome === undefined) this.#advance(buildIndexes({ ...plan, prefixes: scanned }), undefined);
    else {
      const prefixes = this.#outcome === "done" ? obsolete : abandoned;
      this.#advance(dropIndexes({ ...plan, prefixes, batchSize: 4 * batchSize }), undefined);
    }
  }

  #ended(outcome: BuildOutcome["kind"]): void {
    this.#progress = BUILD_START;
    if (this.#outcome !== undefined) this.#cleanup = outcome;
    else {
      this.#outcome = outcome;
      this.#run();
    }
  }

  #advance(steps: BuildSteps, answer: unknown): void {
    const { done, value } = steps.next(answer);
    const life = this.#life;
    let isAnswered = false;
    if (done) this.#ended(value.kind);
    else
      this.#perform(value, (next) => {
        if (isAnswered || life !== this.#life) return;
        isAnswered = true;
        this.#advance(steps, next);
      });
  }

  #perform(step: IndexBuildStep, answer: Answer): void {
    const { time, list, choose } = this.#world;
    const life = this.#life;
    if (step.kind === "list")
      time.later(this.#random.between(0.5, 5), () => answer(list({ ...step.query, marker: BATCH_OBJECT })));
    else if (step.kind === "call") this.#send(step, answer);
    else if (step.kind === "progress") {
      if (this.#random.chance(0.5)) this.#progress = step.progress;
      time.later(0, answer);
    } else if (step.kind === "switch")
      time.later(this.#switches++ === 0 ? this.#plan.firstSwitchMs : 1, () => {
        if (life !== this.#life) return;
        this.#afterStep = step.afterStep;
        this.#onSwitch = answer;
        choose({ ...this.#choice, afterStep: step.afterStep });
      });
    else time.later(step.kind === "rest" ? Math.min(step.ms, 50) : step.ms, answer);
  }

  #send({ names, pauses }: Extract<IndexBuildStep, { kind: "call" }>, answer: Answer): void {
    const key = `index-step-${++this.#calls}`;
    const isBuild = this.#outcome === undefined;
    this.#call = { key, answer };
    this.#world.time.later(CALL_TIMEOUT_MS, () => answer({ kind: "retry" }));
    this.#world.admit({
      kind: "admit",
      exchange: key,
      key,
      clientId: INDEX_PRINCIPAL,
      address: "internal",
      operation: isBuild ? INDEX_BUILD_OPERATION : INDEX_DROP_OPERATION,
      inputText: canonicalJson(isBuild ? { objects: names } : { drop: names }),
      applicationVersion: this.#versions.builder,
      indexStep: { order: this.#outcome === "done" ? 1 : 0, pauses },
    });
  }
}

/** Undefined in a world without a deployment. */
export function deploymentFor(
  { seed, shape }: { readonly seed: number; readonly shape: DeploymentShape & { readonly masters: number } },
  { time, counts }: { readonly time: VirtualTime; readonly counts: Record<string, number> },
  databases: MasterDatabases,
  manager: SimulatedManager,
  toRegulator: DeploymentDependencies["admit"],
): SimulatedDeployment | undefined {
  if (!shape.deployment) return undefined;
  const random = seededRandom(seed).fork("steps of the deployment");
  return new SimulatedDeployment(
    shape.deployment,
    boardDeployment(firstVersionOf(shape), shape.deployment.name),
    random,
    {
      time,
      admit: (input) => time.later(random.between(0.05, 2), () => toRegulator(input)),
      list: (query) => databases.changedObjects(`state-master-${1 + random.below(shape.masters)}`, query),
      choose: (choice) => manager.choose(choice),
      count(kind) {
        counts[kind] = (counts[kind] ?? 0) + 1;
      },
    },
  );
}
