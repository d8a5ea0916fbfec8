/**
 * The untrusted process that runs an application's handlers. It has no keys, no environment and no files except its
 * bundle and its own code, and reads its shell's frames from standard input and writes its own to descriptor 3. sandbox.ts
 * describes how far the kernel enforces this.
 *
 * Many requests share its memory, so one malicious request can compromise later ones. That is why a suspect request
 * gets its own process, and why the whole server is discarded after a failed acceptance test.
 *
 * Arguments: the bundle's folder, the name of its contract's file, the maximum bytes of a reply frame, and the maximum
 * objects that one execution may read or write.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import { Readable } from "node:stream";
import { pathToFileURL } from "node:url";
import type { ContractJson, OperationRun } from "@redoubt/application/internal";
import {
  decideOperation,
  derivedId,
  hasInvariants,
  hasPolicies,
  InvariantViolated,
  maskText,
  ObjectExists,
  runOperation,
  valueNow,
} from "@redoubt/application/internal";
import { duplicateReport } from "@redoubt/shared";
import { captureConsole } from "./console-output.ts";
import type { ExecutionOutput, ShellFrame, WorkerFrame } from "./execution-frames.ts";
import { SourcePlaces } from "./source-places.ts";
import type { WorkerWatch } from "./watch/watch-entry.ts";

/** Stands for `import()`, which a script from a code cache lacks (worker-loader.ts). */
declare const importModule: (url: string) => Promise<unknown>;

type StartFrame = Extract<ShellFrame, { kind: "start" }>;

const SHELL_DESCRIPTOR = 3;
const watch = takeWatch();
const [directory = "", contractFile = "", outputBytesMax = "0", objectsMax = "0"] = process.argv.slice(2);

/** Values given to one execution, and the reads that wait for one. */
interface RunningExecution {
  readonly input: unknown;
  readonly values: Map<string, unknown>;
  /** The schema versions of values stored in a schema other than this version's. */
  readonly schemas: Map<string, number>;
  readonly waiting: Map<string, (value: unknown) => void>;
}

/** Takes the hooks that watch-entry.ts installed, and hides them from the application. */
function takeWatch(): WorkerWatch {
  const holder = globalThis as Record<symbol, unknown>;
  const key = Symbol.for("redoubt.watch");
  const taken = holder[key] as WorkerWatch;
  delete holder[key];
  return taken;
}

const running = new Map<string, RunningExecution>();
const contract = JSON.parse(readFileSync(`${directory}/${contractFile}`, "utf8")) as ContractJson;
// The permission model lets no other descriptor become a socket, unless it also allows the network.
const shell = new Socket({ fd: 0, writable: false });
Object.defineProperty(process, "stdin", { value: Readable.from([]), enumerable: true, configurable: true });
const places = new SourcePlaces(directory);
watch.listen((attempt) =>
  sendAtOnce({ kind: "attempt", ...attempt, target: masked(attempt.target, running.get(attempt.execution ?? "")) }),
);
captureConsole((text) => {
  const execution = watch.current();
  sendAtOnce({ kind: "output", execution, text: masked(places.translate(text), running.get(execution ?? "")) });
});
const application = (await importModule(pathToFileURL(`${directory}/execution.mjs`).href)) as {
  default: unknown;
  upgrades?: unknown;
};
const ownUpgrades = Object.keys(application.upgrades ?? {}).length > 0 ? application.upgrades : undefined;
const needsAcceptance =
  hasInvariants(contract) ||
  hasPolicies(contract) ||
  Object.values(contract.operations).some(({ derived, preconditions }) => derived || preconditions) ||
  (!ownUpgrades && Object.values(contract.objects).some(({ version }) => version > 1));
/** What is written once is computed with a copy of the acceptance tests. Testers load their own and trust nothing of this one. */
const acceptance = needsAcceptance
  ? ((await importModule(pathToFileURL(`${directory}/acceptance.mjs`).href)) as typeof application)
  : undefined;

let outgoing: string[] = [];
function send(frame: WorkerFrame): void {
  sendLine(JSON.stringify(frame));
}

/** Blocks while the socket's buffer is full. The shell always reads, so a failure means that it is gone. */
function write(lines: readonly string[]): void {
  try {
    writeFileSync(SHELL_DESCRIPTOR, `${lines.join("\n")}\n`);
  } catch {
    process.exit(0);
  }
}

/** Sends immediately, because the process may die before the next batch. */
function sendAtOnce(frame: WorkerFrame): void {
  write([JSON.stringify(frame)]);
}

/** All messages of one turn of the event loop are sent in one write. */
function sendLine(line: string): void {
  if (outgoing.length === 0)
    setImmediate(() => {
      const lines = outgoing;
      outgoing = [];
      write(lines);
    });
  outgoing.push(line);
}

function receive(frame: ShellFrame): void {
  if (frame.kind === "start") void start(frame);
  else if (frame.kind === "forget") {
    running.delete(frame.execution);
    watch.ended(frame.execution);
  } else {
    const execution = running.get(frame.execution);
    if (!execution) return;
    execution.values.set(frame.object, frame.value);
    if (frame.schema !== undefined) execution.schemas.set(frame.object, frame.schema);
    execution.waiting.get(frame.object)?.(frame.value);
    execution.waiting.delete(frame.object);
  }
}

/** Many requests derive no id, so the module is loaded on first use. */
const sha256 = (text: string): string => process.getBuiltinModule("node:crypto").hash("sha256", text, "hex");

async function start(frame: StartFrame): Promise<void> {
  const { execution, operation, input, context } = frame;
  const state: RunningExecution = {
    input,
    values: new Map(frame.provided),
    schemas: new Map(Object.entries(frame.schemas ?? {})),
    waiting: new Map(),
  };
  running.set(execution, state);
  const run: OperationRun = {
    contract,
    handlers: application.default,
    routines: acceptance?.default,
    operation,
    input,
    principal: context.principal,
    now: context.now,
    requestId: context.requestId,
    deriveId: (label) => derivedId(sha256, context.seed, label),
    read: async (object) => inThisSchema(state, object, await read(execution, state, object)),
    readStored: (object) => state.values.get(object),
  };
  const describeBug = (error: unknown): string => {
    watch.noteDenial(error);
    return describe(error, state);
  };
  const decide = () => decideOperation({ ...run, describe: describeBug, hasOwnUpgrades: ownUpgrades !== undefined });
  try {
    const output = await watch.run(execution, frame.verifiesFailures ? decide : () => runOperation(run));
    finish(frame, output);
  } catch (error) {
    watch.run(execution, () => watch.noteDenial(error));
    end(execution, JSON.stringify({ kind: "failed", execution, ...failureOf(error, state) } satisfies WorkerFrame));
  }
}

function failureOf(
  error: unknown,
  state: RunningExecution,
): { readonly reason: "thrown" | "oversize"; readonly detail: string } {
  if (error instanceof InvariantViolated) return { reason: "oversize", detail: error.message };
  if (error instanceof ObjectExists)
    return { reason: "oversize", detail: duplicateReport(error.message + places.framesOf(error)) };
  return { reason: "thrown", detail: describe(error, state) };
}

const describe = (error: unknown, state: RunningExecution): string =>
  error instanceof Error
    ? `${error.name}: ${masked(String(error.message), state)}${places.framesOf(error)}`
    : "the handler threw a value that is not an Error";

function masked(text: string, state: RunningExecution | undefined): string {
  return state ? maskText(text, contract, state.input, state.values) : text;
}

function finish({ execution, operation, verifiesFailures }: StartFrame, output: ExecutionOutput): void {
  const line = JSON.stringify({ kind: "finished", execution, output } satisfies WorkerFrame);
  const detail = excessIn(output, line);
  if (detail === undefined) {
    end(execution, line);
    return;
  }
  const { reads } = output;
  // Testers can compute the result of trusted code, however large it is.
  const isVerifiable = verifiesFailures && contract.withoutHandler?.includes(operation) && !output.failure;
  const failure = { kind: "limit", detail } as const;
  const frame: WorkerFrame = isVerifiable
    ? { kind: "finished", execution, output: { reply: { status: 422, body: null }, reads, writes: [], failure } }
    : { kind: "failed", execution, reason: "oversize", detail };
  end(execution, JSON.stringify(frame));
}

function excessIn({ reads, writes }: ExecutionOutput, line: string): string | undefined {
  if (Math.max(reads.length, writes.length) > Number(objectsMax))
    return `more than ${objectsMax} objects read or written`;
  const bytes = Buffer.byteLength(line);
  if (bytes <= Number(outputBytesMax)) return undefined;
  return `reply and changes of ${bytes} bytes, at most ${outputBytesMax} expected`;
}

function end(execution: string, line: string): void {
  watch.ended(execution);
  if (running.delete(execution)) sendLine(line);
}

function read(execution: string, state: RunningExecution, object: string): unknown {
  if (state.values.has(object)) return state.values.get(object);
  send({ kind: "read", execution, object });
  return new Promise((resolve) => {
    state.waiting.set(object, resolve);
  });
}

/** Values are upgraded on read by this version's functions. An upgrade that throws fails the request. */
function inThisSchema({ schemas }: RunningExecution, object: string, value: unknown): unknown {
  const schemaVersion = schemas.get(object);
  return schemaVersion === undefined
    ? value
    : valueNow(contract, ownUpgrades ?? acceptance?.upgrades, object, { schemaVersion, value });
}

let rest = "";
shell.setEncoding("utf8");
shell.on("data", (chunk: string) => {
  const lines = (rest + chunk).split("\n");
  rest = lines.pop() ?? "";
  for (const line of lines) receive(JSON.parse(line) as ShellFrame);
});
// A worker exits when its shell does.
shell.on("close", () => process.exit(0));
shell.on("error", () => process.exit(0));
send({ kind: "ready" });
