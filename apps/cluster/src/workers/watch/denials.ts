/**
 * Hooks that record sandbox violations. Calls that Node's permission model denies (files, programs, native code) pass
 * through unchanged, and the denial is recorded. Calls that it does not deny (signals, the user's name), or denies
 * without naming their target (network), are recorded and refused here. These hooks are not a security boundary; the network namespace and the seccomp
 * filter are.
 */
import { promisify } from "node:util";
import type { AttemptAct } from "@redoubt/shared";
import { noteAttempt } from "./attempts.ts";

type AnyFunction = (this: unknown, ...values: unknown[]) => unknown;
type Methods = Record<string, unknown>;

const ACTS: Readonly<Record<string, AttemptAct>> = {
  FileSystemRead: "read-file",
  FileSystemWrite: "write-file",
  ChildProcess: "process",
  WorkerThreads: "thread",
  Net: "network",
};

/** An error passes through several hooks; only the innermost, which knows most, records it. */
const noted = new WeakSet<object>();
const NOT_FOUND = /^Cannot find module '([^']+)'/;

/** Notes an error that is a denial of the permission model, or names a module that is not in the bundle. */
export function noteDenial(error: unknown, name = ""): void {
  if (typeof error !== "object" || error === null || noted.has(error)) return;
  noted.add(error);
  const { code, permission, resource, message } = error as Readonly<Record<string, unknown>>;
  if (code === "ERR_MODULE_NOT_FOUND" || code === "MODULE_NOT_FOUND") {
    const [, path] = NOT_FOUND.exec(String(message)) ?? [];
    if (path !== undefined) noteAttempt("read-file", path);
    return;
  }
  if (code !== "ERR_ACCESS_DENIED" && code !== "ERR_DLOPEN_DISABLED") return;
  const act = ACTS[String(permission)] ?? "native-code";
  noteAttempt(act, typeof resource === "string" && resource !== "" ? resource : name);
}

/** The error that a refused call fails with, the same as Node's own. */
export function refusal(what: string): Error {
  const error = new Error(`Access to this API has been restricted: ${what}`);
  return Object.assign(error, { code: "ERR_ACCESS_DENIED", permission: "Redoubt", resource: what });
}

/** Hooks every function of a module; `describe` names a call's target if the error does not. */
export function watchModule(module: object, describe: (name: string, values: readonly unknown[]) => string): void {
  const methods = module as Methods;
  for (const name of Object.keys(methods)) {
    // Reading a class, such as fs.ReadStream, would load it.
    const original = /^[A-Z]/.test(name) ? undefined : methods[name];
    if (typeof original !== "function") continue;
    replace(
      methods,
      name,
      watched(original as AnyFunction, (values) => describe(name, values)),
    );
  }
}

function watched(original: AnyFunction, describe: (values: readonly unknown[]) => string): AnyFunction {
  return function call(this: unknown, ...values: unknown[]): unknown {
    const note = (error: unknown): void => noteDenial(error, describe(values));
    const callback = values.at(-1);
    if (typeof callback === "function")
      values[values.length - 1] = function answered(this: unknown, ...outcome: unknown[]): unknown {
        note(outcome[0]);
        return Reflect.apply(callback, this, outcome);
      };
    try {
      const result = Reflect.apply(original, this, values);
      if (result instanceof Promise) result.catch(note);
      return result;
    } catch (error) {
      note(error);
      throw error;
    }
  };
}

/** Replaces a function, preserving its properties, including its promisified form. */
export function replace(methods: Methods, name: string, replacement: AnyFunction): void {
  const original = methods[name] as AnyFunction & { [promisify.custom]?: AnyFunction };
  const properties = Object.getOwnPropertyDescriptors(original) as PropertyDescriptorMap;
  delete properties.prototype;
  const promisified = original[promisify.custom];
  if (typeof promisified === "function")
    Object.assign(properties, {
      [promisify.custom]: { value: watched(promisified, (values) => String(values[0])), configurable: true },
    });
  Object.defineProperties(replacement, properties);
  const descriptor = Object.getOwnPropertyDescriptor(methods, name);
  Object.defineProperty(methods, name, {
    value: replacement,
    enumerable: descriptor?.enumerable ?? true,
    configurable: true,
    writable: true,
  });
}

/** Makes a module's functions fail in their usual way: through the callback, the promise or an exception. */
export function refuseMethods(
  module: object,
  names: readonly string[],
  act: AttemptAct,
  fails: "callback" | "promise" | "throw",
  describe: (name: string, values: readonly unknown[]) => string,
): void {
  const methods = module as Methods;
  for (const name of names) {
    if (typeof methods[name] !== "function") continue;
    replace(methods, name, (...values) => {
      const what = describe(name, values);
      noteAttempt(act, what);
      const callback = values.at(-1);
      if (fails === "promise") return Promise.reject(refusal(what));
      if (fails === "throw" || typeof callback !== "function") throw refusal(what);
      process.nextTick(callback as (error: Error) => void, refusal(what));
      return undefined;
    });
  }
}
