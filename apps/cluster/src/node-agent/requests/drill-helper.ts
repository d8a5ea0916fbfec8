/**
 * Passes the actions of a drill to a helper process on this host, so that the agent contains no fault-injection code. The
 * helper is started by the first request, and exits when it is idle or when the agent exits.
 */
import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import { z } from "zod";
import { inheritedEnvironment, type ServerEnvironment } from "../../env.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";

const ENTRY = join(import.meta.dirname, "..", "..", "drills", "host-helper.js");
/** Longer than any action, and than any pause that a drill orders. */
const IDLE_MS = 150_000;

/** Input and output are JSON that only the drill and its helper interpret. */
export const drillAction = defineOperation(
  "drill.action",
  z.object({ action: z.string().max(64), input: z.string() }),
  z.string(),
);

export type HelperRequest = { readonly id: number; readonly action: string; readonly input: string };
export type HelperReply = { readonly id: number } & ({ readonly output: string } | { readonly error: string });

interface Helper {
  readonly child: ChildProcess;
  readonly idle: NodeJS.Timeout;
  readonly waiting: Map<number, (reply: HelperReply) => void>;
}

export class DrillHelper {
  readonly #environment: Pick<ServerEnvironment, "data" | "address">;
  #helper: Helper | undefined;
  #requests = 0;

  constructor(environment: Pick<ServerEnvironment, "data" | "address">) {
    this.#environment = environment;
  }

  ask({ action, input }: Omit<HelperRequest, "id">): Promise<string> {
    if (!this.#helper?.child.connected) this.#helper = this.#start();
    const { child, idle, waiting } = this.#helper;
    const id = ++this.#requests;
    idle.refresh();
    return new Promise((resolve, reject) => {
      waiting.set(id, (reply) => {
        waiting.delete(id);
        if ("error" in reply) reject(new Error(reply.error));
        else resolve(reply.output);
      });
      child.send({ id, action, input } satisfies HelperRequest);
    });
  }

  #start(): Helper {
    const { data, address } = this.#environment;
    const child = fork(ENTRY, [data, address], {
      env: inheritedEnvironment(),
      execArgv: [],
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      // Outside the agent's process group, so that it can resume frozen servers after the agent is killed.
      detached: true,
    });
    const waiting: Helper["waiting"] = new Map();
    const idle = setTimeout(() => child.connected && child.disconnect(), IDLE_MS).unref();
    const fail = (error: string): void => {
      for (const [id, settle] of waiting) settle({ id, error });
    };
    child.on("message", (reply: HelperReply) => waiting.get(reply.id)?.(reply));
    child.on("error", ({ message }) => fail(`the drill's helper failed: ${message}`));
    child.once("exit", () => fail("the drill's helper exited; see the agent's log"));
    return { child, idle, waiting };
  }
}
