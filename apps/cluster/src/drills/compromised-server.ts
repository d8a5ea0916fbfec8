/** The program of compromised.ts: an execution server with one of the adversary's behaviours at its seams. */
import { executionDrill, type SeededAdversaryFactory } from "@redoubt/adversary";
import type { ServerEnvironment } from "../env.ts";
import { runExecutionServer } from "../execution-server/execution-server.ts";
import { openActs } from "./acts.ts";
import { adversarySeams } from "./adversary-seams.ts";
import { Beginning } from "./beginning.ts";
import { captureWorkers, isWorkerBehaviour } from "./captured-workers.ts";
import { providerBehaviour } from "./providers/behaviours.ts";
import { SharedConspiracy } from "./shared-conspiracy.ts";

/** Only passes tickets on to accomplices. */
const overhear: SeededAdversaryFactory = (tools) => ({
  id: "overhear",
  title: "tickets passed on to accomplices",
  bendArrival(_from, message) {
    if (message.kind === "dispatch") for (const { ticket } of message.orders) tools.conspiracy.overhear(ticket);
    return [message];
  },
});
const nothing: SeededAdversaryFactory = () => ({ id: "nothing", title: "the shell is honest" });

export async function runCompromisedServer(environment: ServerEnvironment): Promise<void> {
  const [, , behaviour = "", variant] = process.argv;
  const beginning = new Beginning();
  process.on("SIGUSR2", () => beginning.begin());
  const acted = openActs(environment.data, environment.server);
  const conspiracy = new SharedConspiracy(environment.data, beginning);

  const isInWorkers = isWorkerBehaviour(variant ?? behaviour);
  const makeAdversary =
    behaviour === "overhear"
      ? overhear
      : isInWorkers
        ? nothing
        : (providerBehaviour(behaviour, environment.data) ?? executionDrill(behaviour, variant));
  if (!makeAdversary) throw new Error(`"${behaviour}" is not a behaviour of an execution server`);
  const makeSeams = adversarySeams(makeAdversary, { beginning, acted, conspiracy });
  await runExecutionServer(environment, (tools) => {
    const seams = makeSeams(tools);
    if (!isInWorkers) return seams;
    const application = captureWorkers(environment, tools.application, variant ?? behaviour, beginning, acted);
    return { ...seams, application };
  });
}
