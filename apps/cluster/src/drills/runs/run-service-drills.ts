/** Drills of queries, indexes, identities, credentials and effects, one after the other, on a cluster that serves examples/conduit. */
import { titleOfDrill } from "@redoubt/adversary";
import type { DrillAssignment } from "../../configuration-manager/incidents/drill-control/drill-orders.ts";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { ByzantineDrill, Expectation } from "../catalogue.ts";
import type { ManagerChannel } from "../channel.ts";
import { type ConduitStep, registerAuthor, startConduitTraffic } from "../load/conduit-traffic.ts";
import { Stage } from "../stage.ts";
import { runRounds } from "./run-byzantine.ts";
import { awaitInSync, notCarriedOut } from "./run-drills.ts";

interface ServiceDrill extends ByzantineDrill {
  /** Its users' steps, in rotation. */
  readonly steps: readonly ConduitStep[];
}

export const failing = (check: string): Expectation => ({
  discarded: new RegExp(`^an acceptance test failed \\((${check})\\)`),
});

export const drill = (
  name: string,
  expects: Expectation,
  steps: readonly ConduitStep[] = ["publish", "list"],
): ServiceDrill => ({
  kind: "byzantine",
  name,
  title: titleOfDrill(name).title,
  operations: [],
  expects,
  steps,
});

export const SERVICE_DRILLS: readonly ServiceDrill[] = [
  drill("C1", failing("reply-derived")),
  drill("C2", failing("reply-derived")),
  drill("C3", failing("reply-derived")),
  // The earlier result names versions that the ticket's pin lacks, or leaves out some that it has.
  drill("C4", { ...failing("completeness"), acts: ["malformed"] }),
  drill("C5", failing("unique")),
  // A list's versions are pinned in its ticket, so one more is malformed. A bystander's write may come first, and its
  // operation may not reach that type at all.
  drill("C6", { ...failing("access-template"), acts: ["malformed", "read-outside-scope"] }, ["list"]),
  drill("C7", { ...failing("results-in"), acts: ["forged-ticket"] }),
  drill("C8", failing("credential"), ["change-password", "list"]),
  drill("C9", failing("emits"), ["publish", "delete", "list"]),
  // Writes query the index of comments, so its pages are objects.
  drill("C10", failing("index"), ["comment", "list"]),
];

const OPENAPI_LIMIT_MS = 5_000;

export async function titleOfService(clientUrl: string): Promise<string | undefined> {
  try {
    const answer = await fetch(`${clientUrl}/v1/openapi.json`, { signal: AbortSignal.timeout(OPENAPI_LIMIT_MS) });
    const { info } = (await answer.json()) as { readonly info?: { readonly title?: string } };
    return info?.title;
  } catch {
    // The bank's drills report a cluster that does not answer.
    return undefined;
  }
}

export async function runServiceDrills(
  channel: ManagerChannel,
  { data, clientUrl }: DrillAssignment,
  drills: readonly ServiceDrill[],
  report: (result: DrillResult) => void,
): Promise<void> {
  if (!(await awaitInSync(channel))) throw new Error("some configured servers are down");
  const authors = [await registerAuthor(clientUrl), await registerAuthor(clientUrl)];
  const bystanders = startConduitTraffic([await registerAuthor(clientUrl)], ["publish", "list"], BYSTANDER_PAUSE_MS);
  const stage = new Stage({ channel, data, clientUrl, bystanders });
  try {
    for (const each of drills) {
      const traffic = startConduitTraffic(authors, each.steps, PAUSE_MS);
      report(await runRounds(stage, each, traffic, Date.now()).catch((error: unknown) => notCarriedOut(each, error)));
      await traffic.end();
    }
  } finally {
    await bystanders.end();
  }
}

const PAUSE_MS = 20;
const BYSTANDER_PAUSE_MS = 200;
