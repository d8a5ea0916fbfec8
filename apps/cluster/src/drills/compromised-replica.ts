/**
 * A compromised state replica (drills B1 to B7), which the manager starts in place of the honest one on an audited
 * command. Its argument is a hyphen-separated list of behaviours. Each SIGUSR2 starts the next behaviour or stops the
 * current one.
 */
import { type Adversary, replicaDrill, together } from "@redoubt/adversary";
import { readServerEnvironment } from "../env.ts";
import { createHasher } from "../runtime/hasher.ts";
import { secureRandom } from "../server-base/component.ts";
import { runStateReplica } from "../state-replica/state-replica.ts";
import { openActs } from "./acts.ts";

const environment = readServerEnvironment();
const names = (process.argv[2] ?? "").split("-");
const acted = openActs(environment.data, environment.server);
const tools = { hasher: createHasher(), random: secureRandom, sign: () => "" };
const behaviours = names.map((name): Adversary => {
  const factories = replicaDrill(name);
  if (factories.length === 0) throw new Error(`"${name}" is not a behaviour of a replica`);
  return together(
    factories.map((make) => make(tools)),
    acted,
  );
});

/** A replica reports on its copies only when it scrubs. */
const SCRUB_PERIOD_MS = 15_000;

let next = 0;
let current: Adversary | undefined;
process.on("SIGUSR2", () => {
  current = current ? undefined : behaviours[next++];
});
const settings = { ...environment.settings, scrubPeriodMs: String(SCRUB_PERIOD_MS) };
await runStateReplica(
  { ...environment, settings },
  {
    sent: ({ to, message }) => current?.bendMessage?.(to, message) ?? [message],
  },
);
