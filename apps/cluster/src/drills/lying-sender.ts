/** The outgoing messages of a compromised replica or acceptance test server: honest until the process receives SIGUSR2. */
import { replicaDrill, together } from "@redoubt/adversary";
import type { SendEffect } from "@redoubt/protocol";
import type { ServerEnvironment } from "../env.ts";
import { createHasher } from "../runtime/hasher.ts";
import { secureRandom } from "../server-base/component.ts";
import { openActs } from "./acts.ts";

export function lyingSender(
  { data, server }: ServerEnvironment,
  behaviour: string,
): (effect: SendEffect) => readonly SendEffect["message"][] {
  const factories = replicaDrill(behaviour);
  if (factories.length === 0) throw new Error(`"${behaviour}" is not a behaviour of a replica`);
  const tools = { hasher: createHasher(), random: secureRandom, sign: () => "" };
  const adversary = together(
    factories.map((make) => make(tools)),
    openActs(data, server),
  );
  let isLying = false;
  process.on("SIGUSR2", () => {
    isLying = true;
  });
  return ({ to, message }) => (isLying ? adversary.bendMessage?.(to, message) : undefined) ?? [message];
}
