/** One bundle without servers: its state in memory, with the regulator's validation, a real worker and a real test thread. */
import { StoredData, type StoredRead, type StoredRecord } from "@redoubt/application/internal";
import { canonicalJson, excessOf } from "@redoubt/shared";
import { finishedInput, startOf } from "../execution-server/execution-values.ts";
import { createHasher } from "../runtime/hasher.ts";
import { createAcceptanceWorker, createExecutionPool } from "../workers/index.ts";
import type { ExecutionOutput } from "../workers/execution-frames.ts";
import type { LoadedApplication } from "./load-application.ts";
import { serveContract } from "./served-contract.ts";

const LIMIT_MS = 20_000;

export interface Outcome {
  /** `pass`, the failed check, or why the execution failed. */
  readonly end: string;
  readonly detail?: string;
  readonly status?: number;
  readonly body?: unknown;
  readonly record?: StoredRecord;
}

/** It runs one request at a time. */
export class ServedBundle {
  readonly #application: LoadedApplication;
  readonly #served;
  readonly #data: StoredData;
  readonly #state = new Map<string, string>();
  /** Of the local indexes, by definition and name. */
  readonly #pages = new Map<string, unknown>();
  readonly #read = (object: string): string | null => this.#state.get(object) ?? null;
  readonly #tester;
  readonly #pool;
  #requests = 0;
  #onExecuted: (result: ExecutionOutput | Outcome) => void = () => {};
  #onTested: (outcome: Outcome) => void = () => {};

  constructor(application: LoadedApplication) {
    this.#application = application;
    this.#served = serveContract(application, createHasher());
    this.#data = new StoredData(application.contract);
    for (const { object, value } of application.contract.genesis) this.#set(object, canonicalJson(value));
    this.#tester = createAcceptanceWorker({
      application,
      timeLimitMs: LIMIT_MS,
      onVerdict: (_, verdict) =>
        this.#onTested({ ...verdict, end: verdict.kind === "fail" ? verdict.check : verdict.kind }),
    });
    this.#pool = createExecutionPool({
      application,
      workers: 1,
      handlers: {
        onRead: (execution, object) => this.#pool.provide(execution, object, this.value(object)),
        onFinished: (_, output) => this.#onExecuted(output),
        onFailed: (_, end, detail) => this.#onExecuted({ end, detail }),
      },
    });
  }

  readonly value = (object: string): unknown => JSON.parse(this.#read(object) ?? "null");

  /** The fields at fault. */
  readonly validate = (operation: string, input: unknown): string[] =>
    this.#served.validateValue(operation, input).map(({ field }) => field);

  readonly store = (object: string, value: unknown): void => {
    const { writes } = this.#withIndexes([{ object, value: canonicalJson(value) }]);
    for (const write of writes) this.#set(write.object, write.value);
  };

  /** Runs and tests a request, and stores nothing. */
  async attempt(operation: string, input: unknown, principal = "alice"): Promise<Outcome> {
    const [field] = this.validate(operation, input);
    if (field !== undefined) return { end: "input", detail: field };
    const { contract, hash: applicationVersion } = this.#application;
    const execution = `request-${++this.#requests}`;
    const ticket = {
      operation,
      input: canonicalJson(input),
      principal,
      now: 1_000,
      applicationVersion,
      seed: execution,
    };
    let isLocal = false;
    const readPage = (definition: string, page: string): unknown => {
      isLocal = true;
      return this.#pages.get(definition + page) ?? null;
    };
    const resolved = contract.operations[operation]?.scoped
      ? this.#data.resolve(ticket, ticket.input, this.#read, undefined, readPage)
      : undefined;
    if (resolved?.kind === "failed") return { end: resolved.reason, detail: resolved.detail };
    const provided = (resolved?.scope.reads ?? []).map((object) => ({ object, bytes: this.#read(object) }));
    if (resolved && isLocal) {
      const { results, policy } = resolved.scope;
      return this.#derive({ ...ticket, reads: provided, results, policy });
    }
    const effect = {
      ...ticket,
      kind: "execute",
      execution,
      deadlineMs: LIMIT_MS,
      disposable: false,
      verifiesFailures: false,
      provided,
      attempt: 1,
      requestId: "r" as never,
    } as const;
    const output = await new Promise<ExecutionOutput | Outcome>((resolve) => {
      this.#onExecuted = resolve;
      this.#pool.start(startOf(contract, effect));
    });
    if ("end" in output) return output;
    const written = output.writes.map(({ object }) => ({ object, bytes: this.#read(object) }));
    const own = finishedInput(contract, { ...effect, provided: written }, output);
    const { status, body } = own.reply;
    const reply = `{"body":${body},"status":${status}}`;
    const detail = excessOf({ input: ticket.input, reply, writes: own.writes });
    if (detail !== undefined) return { end: "oversize", detail };
    const { reads, writes } = this.#withIndexes(own.writes);
    const record = {
      ...ticket,
      reads: [...new Set([...own.reads, ...reads])].map((object) => ({ object, bytes: this.#read(object) })),
      writes: writes.map(({ object, value }) => ({ object, before: this.#read(object), after: value })),
      reply,
    };
    return { ...(await this.#test(record)), status, body: JSON.parse(body), record };
  }

  /** Stores the change if it passes. */
  readonly run = async (operation: string, input: unknown, principal?: string): Promise<Outcome> => {
    const outcome = await this.attempt(operation, input, principal);
    if (outcome.end === "pass") for (const { object, after } of outcome.record?.writes ?? []) this.#set(object, after);
    return outcome;
  };

  async judge(record: StoredRecord): Promise<string> {
    return (await this.#test(record)).end;
  }

  async close(): Promise<void> {
    await Promise.all([this.#tester.close(), this.#pool.close()]);
  }

  #set(object: string, bytes: string): void {
    const rowOf = (each: string | null) => ({ object: each, record: null });
    for (const definition of this.#data.localIndexes) {
      const index = this.#data.openIndex(definition);
      const pages = {
        get: (page: string) => this.#pages.get(definition + page) ?? null,
        set: (page: string, value: unknown) => this.#pages.set(definition + page, value),
      };
      if (object.startsWith(index.objects))
        index.update(pages, object.slice(index.objects.length), rowOf(this.#read(object)), rowOf(bytes));
    }
    this.#state.set(object, bytes);
  }

  #derive(read: StoredRead): Promise<Outcome> {
    return new Promise((resolve) =>
      this.#tester.derive(read, (outcome) => {
        if (outcome.kind === "reply") resolve({ end: "pass", ...JSON.parse(outcome.text) });
        else
          resolve(outcome.kind === "failed" ? { end: outcome.check, detail: outcome.detail } : { end: outcome.kind });
      }),
    );
  }

  #test(record: StoredRecord): Promise<Outcome> {
    return new Promise((resolve) => {
      this.#onTested = resolve;
      this.#tester.test("", record);
    });
  }

  /** A value that cannot be indexed is left for the test to reject. */
  #withIndexes(own: readonly { readonly object: string; readonly value: string }[]) {
    const derived = this.#data.deriveIndexWrites(own, this.#read);
    return derived.kind === "failed" ? { reads: [], writes: own } : { ...derived, writes: [...own, ...derived.writes] };
  }
}
