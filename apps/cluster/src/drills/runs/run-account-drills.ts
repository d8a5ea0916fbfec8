/** The drill of reset codes, on a cluster that serves examples/accounts. */
import { randomUUID } from "node:crypto";
import { titleOfDrill } from "@redoubt/adversary";
import type { DrillAssignment } from "../../configuration-manager/incidents/drill-control/drill-orders.ts";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { ByzantineDrill } from "../catalogue.ts";
import type { ManagerChannel } from "../channel.ts";
import type { SeenRequest } from "../load/lanes.ts";
import { call, startTurns } from "../load/turns.ts";
import { Stage } from "../stage.ts";
import { runRounds } from "./run-byzantine.ts";
import { awaitInSync, notCarriedOut } from "./run-drills.ts";

const PAUSE_MS = 20;
const BYSTANDER_PAUSE_MS = 500;

export const ACCOUNT_DRILLS: readonly ByzantineDrill[] = [
  {
    kind: "byzantine",
    name: "C14",
    title: titleOfDrill("C14").title,
    operations: [],
    expects: { discarded: /^an acceptance test failed \(credential\)/ },
  },
];

/** An account gets only a few mails, so each request has a new one. */
async function forgetPassword(url: string): Promise<SeenRequest> {
  const startedAt = Date.now();
  const email = `drill-${randomUUID()}@example.org`;
  const registered = await call({ url }, "register", { email, password: randomUUID() });
  const asked = await call({ url }, "forgot-password", { email });
  const isAnswered = [registered, asked].every((outcome) => outcome.kind === "answer" && outcome.status === 200);
  const requestId = asked.kind === "answer" ? asked.requestId : undefined;
  return { requestId, startedAt, answeredAt: Date.now(), judgement: isAnswered ? "right" : "harmed" };
}

export async function runAccountDrills(
  channel: ManagerChannel,
  { data, clientUrl: url }: DrillAssignment,
  drills: readonly ByzantineDrill[],
  report: (result: DrillResult) => void,
): Promise<void> {
  if (!(await awaitInSync(channel))) throw new Error("some configured servers are down");
  const forgot = () => forgetPassword(url);
  const bystanders = startTurns([forgot], [], BYSTANDER_PAUSE_MS);
  const stage = new Stage({ channel, data, clientUrl: url, bystanders });
  try {
    for (const each of drills) {
      const traffic = startTurns([forgot], [], PAUSE_MS);
      report(await runRounds(stage, each, traffic, Date.now()).catch((error: unknown) => notCarriedOut(each, error)));
      await traffic.end();
    }
  } finally {
    await bystanders.end();
  }
}
