/**
 * Carries out a drill's actions on one host of a cluster that has several. The node agent starts it when the manager first
 * asks, and passes requests on (node-agent/requests/drill-helper.ts). It leaves nothing frozen when it exits.
 */
import type { HelperReply, HelperRequest } from "../node-agent/requests/drill-helper.ts";
import { HostActions } from "./hosts/actions.ts";

const [, , data = "", address = ""] = process.argv;
const actions = new HostActions(data, address);

async function answer({ id, action, input }: HelperRequest): Promise<HelperReply> {
  try {
    const method = actions[action as keyof HostActions] as (...given: unknown[]) => unknown;
    const value = await method.apply(actions, JSON.parse(input) as unknown[]);
    return { id, output: JSON.stringify({ value, now: Date.now() }) };
  } catch (error) {
    return { id, error: error instanceof Error ? error.message : String(error) };
  }
}

function exit(): void {
  actions.thawAll();
  process.exit(0);
}

const running = new Set<Promise<unknown>>();
process.on("message", (request: HelperRequest) => {
  const work = answer(request).then((reply) => {
    running.delete(work);
    if (process.connected) process.send?.(reply);
  });
  running.add(work);
});
// A database's files must not be left half moved.
const exitWhenDone = (): void => void Promise.all(running).then(exit);
process.once("disconnect", exitWhenDone);
process.once("SIGTERM", exitWhenDone);
