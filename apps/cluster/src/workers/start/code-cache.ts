/**
 * The compiled form of Redoubt's own code in a worker (ADR 0015). No worker can influence it: it is made by a sandboxed process
 * that runs neither the application nor a request, stays in the shell's memory, and reaches each worker as a copy.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { APPLICATION_ENVIRONMENT } from "../../env.ts";
import type { Sandbox, SandboxedScript } from "../sandbox.ts";
import { MAKE_CACHE } from "./worker-loader.ts";

/** Making the cache costs as much as a worker, so a server that needs only its first few does without. */
const STARTS_MIN = 4;
const CACHE_BYTES_MAX = 8 * 2 ** 20;
const TIMEOUT_MS = 60_000;

const caches = new WeakMap<object, { starts: number; code?: Buffer | undefined }>();

/** Call it for each start. Undefined until the cache is made, or if it cannot be; the worker then compiles its code. */
export function codeCacheOf(application: object, sandbox: Sandbox, script: SandboxedScript): Buffer | undefined {
  const cache = caches.get(application) ?? { starts: 0 };
  caches.set(application, cache);
  if (++cache.starts === STARTS_MIN)
    compile(sandbox, script).then(
      (code) => Object.assign(cache, { code }),
      () => undefined,
    );
  return cache.code;
}

async function compile(sandbox: Sandbox, script: SandboxedScript): Promise<Buffer | undefined> {
  const { command, arguments: words, input } = sandbox.command({ ...script, arguments: [MAKE_CACHE] });
  const child = spawn(command, words, {
    cwd: script.folders[0],
    env: APPLICATION_ENVIRONMENT,
    stdio: ["pipe", "pipe", "ignore"],
    detached: true,
    timeout: TIMEOUT_MS,
    killSignal: "SIGKILL",
  });
  const closed = once(child, "close");
  const pieces: Buffer[] = [];
  let bytes = 0;
  child.stdin?.on("error", () => {}).end(input);
  child.stdout
    ?.on("error", () => {})
    .on("data", (piece: Buffer) => {
      bytes += piece.length;
      if (bytes <= CACHE_BYTES_MAX) pieces.push(piece);
    });
  const [code] = await closed;
  return code === 0 && bytes <= CACHE_BYTES_MAX ? Buffer.concat(pieces) : undefined;
}
