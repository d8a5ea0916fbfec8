/** The process for one run of drills. The manager starts it on an audited command, and it reports over the channel and exits. */
import type { DrillAssignment } from "../configuration-manager/incidents/drill-control/drill-orders.ts";
import type { DrillResult } from "../configuration-manager/incidents/drill-control/types.ts";
import { type Drill, DRILLS } from "./catalogue.ts";
import { ManagerChannel } from "./channel.ts";
import { ClientRelay } from "./hosts/client-relay.ts";
import { PROVIDER_DRILLS, runProviderDrills } from "./providers/run-provider-drills.ts";
import { ACCOUNT_DRILLS, runAccountDrills } from "./runs/run-account-drills.ts";
import { runDrills } from "./runs/run-drills.ts";
import { runServiceDrills, SERVICE_DRILLS, titleOfService } from "./runs/run-service-drills.ts";
import { holdScene, SCENES } from "./scenes.ts";

const REASON_MAX = 1_000;

const assignment = JSON.parse(process.argv[2] ?? "{}") as DrillAssignment;
const channel = new ManagerChannel(assignment);
const relay = assignment.hasSeveralHosts ? new ClientRelay(channel) : undefined;

/** The requested drills, out of those that suit the application. */
function chosen<Known extends Drill>(suitable: readonly Known[], application: string): readonly Known[] {
  if (assignment.drill === "ALL") return suitable;
  return assignment.drill.split(",").map((name) => {
    const drill = suitable.find((known) => known.name === name);
    if (drill) return drill;
    const names = suitable.map((known) => known.name).join(", ");
    const hint =
      "drills C1 to C10 need a cluster that serves examples/conduit, C11 to C13 examples/billing, C14 examples/accounts, and all others the bank";
    throw new Error(`drill: ALL, or some of ${names} expected, which are made for ${application}; ${hint}`);
  });
}

try {
  const scene = SCENES.find(({ name }) => name === assignment.drill);
  if (scene) await holdScene(channel, scene);
  const report = (result: DrillResult): void => void channel.tell({ kind: "result", result });
  const relayed = relay ? { ...assignment, clientUrl: await relay.open() } : assignment;
  const title = await titleOfService(relayed.clientUrl);
  if (title === "Billing")
    await runProviderDrills(channel, relayed, chosen(PROVIDER_DRILLS, "examples/billing"), report);
  else if (title === "Accounts")
    await runAccountDrills(channel, relayed, chosen(ACCOUNT_DRILLS, "examples/accounts"), report);
  else if (title === "Conduit")
    await runServiceDrills(channel, relayed, chosen(SERVICE_DRILLS, "examples/conduit"), report);
  else await runDrills(channel, relayed, chosen(DRILLS, "examples/bank"), report);
  await channel.tell({ kind: "done" });
} catch (error) {
  const reason = error instanceof Error ? error.message : String(error);
  await channel.tell({ kind: "failed", error: reason.slice(0, REASON_MAX) });
}
await relay?.close();
process.exit(0);
