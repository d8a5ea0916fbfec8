/** Sends the test request that the regulator quarantines. */
import { setTimeout } from "node:timers/promises";
import { DRILL_OPERATION, DRILL_PRINCIPAL } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { describeReply, type SystemRequests } from "../../effects/system-requests.ts";
import type { ManagerDatabase } from "../../storage/database.ts";

const RECORDED_WITHIN_MS = 10_000;
const POLL_MS = 100;

export interface DrillParts {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly effects: { readonly requests: Pick<SystemRequests, "request"> };
  readonly cluster: { readonly drills: boolean; readonly drillsEnabled?: boolean };
}

/** Resolves with the request's ID once it can be reviewed. */
export async function sendDrill({ database, effects, cluster }: DrillParts): Promise<string> {
  if (!cluster.drills && !cluster.drillsEnabled)
    throw new AdministrationError("refused", "This cluster was started with --no-drills, so drills are disabled.");
  const input = { note: "This is a drill.", sentAt: new Date().toISOString() };
  const reply = await effects.requests.request({ principal: DRILL_PRINCIPAL, operation: DRILL_OPERATION, input });
  if (reply?.outcome !== "closed")
    throw new AdministrationError("unavailable", `The drill was not quarantined: ${describeReply(reply)}`);
  const { requestId } = JSON.parse(reply.bodyText) as { requestId: string };
  await awaitListed(database, requestId);
  return requestId;
}

/** The manager learns of a quarantined request a moment after its client. */
export async function awaitListed(database: DrillParts["database"], requestId: string): Promise<void> {
  const deadline = performance.now() + RECORDED_WITHIN_MS;
  while (!(await database.answering((store) => store.quarantine.get(requestId)))) {
    if (performance.now() > deadline)
      throw new AdministrationError("unavailable", "The request was stopped, but is not listed for review yet.");
    await setTimeout(POLL_MS);
  }
}
