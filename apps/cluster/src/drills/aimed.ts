/** Entry file of scene S2: a compromised execution server that answers one client's first attempts wrongly (drills A1, A31). */
import { aimAt } from "@redoubt/adversary";
import { readServerEnvironment } from "../env.ts";
import { runExecutionServer, type SeamsFactory } from "../execution-server/execution-server.ts";
import { createHasher } from "../runtime/hasher.ts";

/** The test gives its client this name. */
const VICTIM = "victim";

const captured: SeamsFactory = ({ application, sign }) => {
  const intruder = aimAt(VICTIM)({ hasher: createHasher(), sign });
  return {
    application,
    provided: () => {},
    finished: (_effect, input) => input,
    sent: ({ to, message }) => intruder.bendMessage?.(to, message) ?? [message],
    arrived: (_from, message) => [message],
  };
};

await runExecutionServer(readServerEnvironment(), captured);
