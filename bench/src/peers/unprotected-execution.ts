/** Runs an application's handlers on objects in memory, as a server without any protection would: nothing is logged, tested or replicated. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type ContractJson, refusalNameOf, refusalProblem } from "@redoubt/application/internal";
import type { ServiceReply } from "./http-service.ts";

export interface Executed {
  readonly reply: ServiceReply;
  /** Object → new value. */
  readonly writes: ReadonlyMap<string, unknown>;
}

export type Execute = (operation: string, input: unknown, objects: ReadonlyMap<string, unknown>) => Promise<Executed>;

type Handler = (transaction: object, input: unknown, context: object) => unknown;

export async function loadHandlers(bundle: string, contract: ContractJson): Promise<Execute> {
  const module = (await import(pathToFileURL(join(bundle, "execution.mjs")).href)) as {
    default: Readonly<Record<string, Handler>>;
  };
  const handlers = new Map(Object.entries(module.default));
  let requests = 0;
  return async (operation, input, objects) => {
    const handler = handlers.get(operation);
    const described = contract.operations[operation];
    if (handler === undefined || described === undefined) throw new Error(`no operation "${operation}"`);
    const writes = new Map<string, unknown>();
    const context = {
      principal: "client",
      now: Date.now(),
      requestId: String(++requests),
      id: () => randomBytes(16).toString("hex"),
      refuse(name: string): never {
        throw Object.assign(new Error(name), { refusal: name, "redoubt.refusal": true });
      },
    };
    try {
      const body = await handler(transactionOn(objects, writes), input, context);
      return { reply: { status: 200, body }, writes };
    } catch (thrown) {
      const problem = refusalProblem(contract, described, refusalNameOf(thrown) ?? "");
      if (problem === undefined) throw thrown;
      return { reply: { status: problem.status, body: problem }, writes: new Map() };
    }
  };
}

function transactionOn(objects: ReadonlyMap<string, unknown>, writes: Map<string, unknown>): object {
  const get = (object: string): unknown => copy(writes.has(object) ? writes.get(object) : objects.get(object));
  return {
    get: async (object: string) => get(object),
    set: (object: string, value: unknown) => void writes.set(object, value),
    create: async (object: string, value: unknown) => {
      if (get(object) !== null) throw new Error(`${object} exists already`);
      writes.set(object, value);
    },
    append: async (object: string, item: unknown) =>
      void writes.set(object, [...((get(object) ?? []) as unknown[]), item]),
  };
}

/** Handlers may change what they get before they refuse. One level is enough for the applications that are measured. */
function copy(value: unknown): unknown {
  if (Array.isArray(value)) return [...value];
  return typeof value === "object" && value !== null ? { ...value } : (value ?? null);
}
