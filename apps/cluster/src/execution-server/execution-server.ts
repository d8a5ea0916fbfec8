/**
 * The execution server's process, called the shell. It handles links, tickets, transactions and signatures, and runs
 * the application's code in sandboxed workers. All other servers treat this process as Byzantine.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ContractJson } from "@redoubt/application/internal";
import {
  createExecutionServer,
  type ExecutionServerEffect,
  type ExecutionServerInput,
  type SendEffect,
  type Sender,
} from "@redoubt/protocol";
import {
  type AnyMessage,
  assert,
  type Confinement,
  isDryRunId,
  type RequestId,
  type ServerName,
  type ToExecutionServer,
} from "@redoubt/shared";
import { openEvidenceSigner } from "../adapters/certificates/index.ts";
import { applicationPorts, createApplicationPort } from "../applications/application-port.ts";
import type { LoadedApplication } from "../applications/load-application.ts";
import { PARSED_OBJECTS } from "../applications/parsing/parsed-objects.ts";
import type { ServerEnvironment } from "../env.ts";
import { TLS_FILES } from "../runtime/data-layout.ts";
import { executionShares, memoryBudgetOf } from "../runtime/configuration/memory-budgets.ts";
import { Driver } from "../runtime/driver.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import { firstRegulator, openComponent, secureRandom } from "../server-base/component.ts";
import type { SandboxInForce } from "../workers/index.ts";
import { ApplicationOutput } from "./application-output.ts";
import { AttemptReports } from "./attempt-reports.ts";
import { ExecutionPools } from "./execution-pools.ts";
import { finishedInput, readValue, startOf } from "./execution-values.ts";
import { LimitWarnings } from "../server-base/limit-warnings.ts";

type ExecuteEffect = Extract<ExecutionServerEffect, { kind: "execute" }>;
type FinishedInput = Omit<Extract<ExecutionServerInput, { kind: "finished" }>, "now" | "wall">;

/** Seams between shell, workers and links; the honest server passes everything through unchanged. */
export interface ExecutionServerSeams {
  readonly provided: (effect: ExecuteEffect) => void;
  readonly finished: (effect: ExecuteEffect, input: FinishedInput) => FinishedInput;
  readonly sent: (effect: SendEffect) => readonly SendEffect["message"][];
  readonly arrived: (from: Sender, message: ToExecutionServer) => readonly ToExecutionServer[];
  /** What the workers load. */
  readonly application: LoadedApplication;
}

export type SeamsFactory = (tools: {
  readonly application: LoadedApplication;
  readonly sign: (digest: string) => string;
  readonly send: (to: ServerName, message: AnyMessage) => void;
  readonly sendFrame: (to: ServerName, frame: Uint8Array) => void;
}) => ExecutionServerSeams;

const honest: SeamsFactory = ({ application }) => ({
  provided: () => {},
  finished: (_effect, input) => input,
  sent: ({ message }) => [message],
  arrived: (_from, message) => [message],
  application,
});

export async function runExecutionServer(
  environment: ServerEnvironment,
  makeSeams: SeamsFactory = honest,
): Promise<void> {
  const { server, settings, application, applications, hasher } = openComponent(environment);
  const evidenceKey = join(server.layout.tls(environment.node, environment.server), TLS_FILES.evidenceKey);
  let signEvidence: ReturnType<typeof openEvidenceSigner> | undefined;
  /** The key is read lazily: it is written with the certificate, after this point but before there is work to sign. */
  const sign = (digest: string): string => {
    signEvidence ??= openEvidenceSigner(readFileSync(evidenceKey, "utf8"));
    return signEvidence(Buffer.from(digest, "hex")).toString("hex");
  };
  const seams = makeSeams({
    application,
    sign,
    send: (to, message) => server.send(to, message),
    sendFrame: (to, frame) => server.sendFrame(to, frame),
  });
  const core = createExecutionServer(
    { hasher, ...applicationPorts(applications, hasher), random: secureRandom, sign },
    { self: environment.server, trafficRegulator: firstRegulator(settings), cacheBytes: divideMemory(server) },
  );
  const running = new Map<string, ExecuteEffect>();
  const attempts = new AttemptReports(() => server.healthChanged());
  const limits = new LimitWarnings(({ limit, detail }) => server.log.warn({ limit, detail }, "close to a limit"));
  const written = new ApplicationOutput(server.log);
  /** Work waits until a worker has loaded the application: the regulator's deadlines do not allow for loading. */
  const pools = new ExecutionPools({
    applications,
    runs: (version) => (version.hash === application.hash ? seams.application : version),
    handlers: {
      onRead: (execution, object) => driver.input({ kind: "read", execution, object }),
      onFinished: (execution, output) => {
        const effect = running.get(execution);
        running.delete(execution);
        if (!effect) return;
        const finished = finishedInput(contractOf(effect), effect, output);
        if (finished.failure?.kind === "bug") written.failed(effect, finished.failure.detail);
        else if (!isDryRunId(effect.requestId)) checkLimits(limits, effect, finished);
        driver.input(seams.finished(effect, finished));
      },
      onFailed: (execution, reason, detail, alsoInside) => {
        const effect = running.get(execution);
        if (effect) written.failed(effect, detail);
        running.delete(execution);
        driver.input({ kind: "failed", execution, reason, detail, alsoInside: requestsOf(running, alsoInside) });
      },
      onAttempt: (attempt) =>
        isDryRunId(attempt.requestId ?? "") ? written.violated(attempt) : attempts.note(attempt),
      onOutput: (output) => written.write(output),
      onStartFailed: (detail) =>
        server.log.error({ detail, sandbox: pools.sandbox.description }, "a worker did not start"),
    },
    onWarm: () => server.healthChanged(),
  });
  applications.onLoaded((loaded) =>
    driver.input({ kind: "loaded", application: createApplicationPort(loaded, hasher) }),
  );
  const contractOf = (effect: ExecuteEffect | undefined): ContractJson =>
    (applications.of(effect?.applicationVersion ?? "") ?? application).contract;
  const driver = new Driver<ExecutionServerInput, ExecutionServerEffect>({
    core,
    journal: undefined,
    codec: recordCodec,
    send: (effect) => {
      for (const message of seams.sent(effect)) server.send(effect.to, message);
    },
    perform: (effect) => {
      if (effect.kind === "execute") {
        running.set(effect.execution, effect);
        seams.provided(effect);
        // The core has this version's contract, so its bundle was present at startup.
        assert(pools.start(effect.applicationVersion, startOf(contractOf(effect), effect)), "the bundle exists");
      } else if (effect.kind === "provide") {
        const contract = contractOf(running.get(effect.execution));
        const { value, schema } = readValue(contract, effect.object, effect.bytes);
        pools.provide(effect.execution, effect.object, value, schema);
      } else {
        running.delete(effect.execution);
        pools.cancel(effect.execution);
      }
    },
  });
  server.onStop(() => pools.close());
  server.onStop(async () => attempts.close());
  server.onStop(async () => driver.stop());
  await driver.start();
  await server.open({
    onMessage: (from, message) => {
      for (const heard of seams.arrived(from, message as ToExecutionServer))
        driver.input({ kind: "message", from, message: heard });
    },
  });
  server.reportHealth(() => ({
    ready: pools.warm.length > 0,
    applications: pools.warm,
    role: "executor",
    counters: { steps: driver.steps, running: running.size },
    confinement: confinementOf(pools.sandbox),
    attempts: attempts.take(),
    limitWarnings: limits.take(),
    processes: workerProcesses(environment.server, pools),
  }));
}

const checkLimits = (limits: LimitWarnings, effect: ExecuteEffect, { reply, reads, writes }: FinishedInput): void =>
  limits.check(effect.operation, { input: effect.input, reply: reply.body, writes }, reads.length);

/** Gives the parsed objects their share of the budget, and returns that of the stored ones. */
function divideMemory({ environment }: { readonly environment: ServerEnvironment }): number {
  const { parsedBytes, cacheBytes } = executionShares(memoryBudgetOf(environment.settings, "executionMemoryMiB"));
  PARSED_OBJECTS.resize(parsedBytes);
  return cacheBytes;
}

const workerProcesses = (server: ServerName, pools: ExecutionPools): { name: string; pid: number }[] =>
  pools
    .status()
    .flatMap(({ pid }, index) => (pid === undefined ? [] : [{ name: `${server}/worker-${index + 1}`, pid }]));

const confinementOf = (inForce: SandboxInForce): Confinement => ({
  means: [
    ...(inForce.bubblewrap ? ["bubblewrap"] : []),
    ...(inForce.seccomp ? ["seccomp filter"] : []),
    ...(inForce.networkNamespace ? ["no network"] : []),
    ...(inForce.processNamespace ? ["no other processes"] : []),
    "node permission model",
    ...(inForce.resourceLimits ? ["resource limits"] : []),
    ...(inForce.controlGroup ? ["control group"] : []),
    ...(inForce.endsWithShell ? ["ends with its shell"] : []),
  ],
  sentence: inForce.description,
});

const requestsOf = (running: Map<string, ExecuteEffect>, executions: readonly string[]): RequestId[] =>
  executions.flatMap((execution) => {
    const effect = running.get(execution);
    running.delete(execution);
    return effect ? [effect.requestId] : [];
  });
