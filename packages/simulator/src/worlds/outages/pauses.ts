/** A standby regulator takes over in a pause, with a copy that may lack it, and the manager does not reach it. */
import type { RegulatorRecord, StateMaster, TrafficRegulator } from "@redoubt/protocol";
import { assert } from "@redoubt/shared";
import { isFirstVersion } from "../../board/versions.ts";
import type { Stage } from "../../faults/faults.ts";
import type { Host } from "../../runtime/host.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd } from "../batches/crowds.ts";

const DRAIN_MS = 300;
/** Longer than the clients wait for the former primary. */
const WITHOUT_MANAGER_MS = 1_900;

const primaryOf = ({ hosts }: Stage): Host =>
  [...hosts.values()].find(({ component, running }) => component === "traffic-regulator" && running) as Host;
const regulatorOf = (stage: Stage) => primaryOf(stage).core as unknown as TrafficRegulator;
const outcomesOf = ({ hosts }: Stage): number =>
  ((hosts.get("state-master-1") as Host).core as unknown as StateMaster).status().outcomes;

/** `check` gets the number of requests that were decided before the manager is back. */
function takeOverAlone(stage: Stage, reconnect: () => void, check: (decided: number) => void): void {
  const before = outcomesOf(stage);
  stage.takeOver("gone");
  stage.later(WITHOUT_MANAGER_MS, () => {
    assert(regulatorOf(stage).epoch > 0, "the backup has taken over");
    check(outcomesOf(stage) - before);
    reconnect();
  });
}

function pauseForRepair(stage: Stage): void {
  const records = primaryOf(stage).disk.records as readonly RegulatorRecord[];
  const last = records.flatMap((record) => (record.kind === "configuration" ? record.configuration : [])).at(-1);
  const input = {
    kind: "message",
    from: { component: "configuration-manager", server: "configuration-manager-1" },
    message: { ...last, version: regulatorOf(stage).configurationVersion + 1, pausedFor: 1 },
  };
  const reconnect = stage.lose("regulatorConfiguration");
  primaryOf(stage).deliver(input);
  stage.later(DRAIN_MS, () =>
    takeOverAlone(stage, reconnect, (decided) => assert(decided === 0, "no request runs in the pause of a repair")),
  );
}

function awaitSwitch(stage: Stage): void {
  const version = regulatorOf(stage).applicationVersion;
  if (isFirstVersion(version)) stage.later(1, () => awaitSwitch(stage));
  else
    takeOverAlone(stage, stage.lose("regulatorConfiguration"), (decided) =>
      assert(decided > 0 && regulatorOf(stage).applicationVersion === version, "the backup serves the new version"),
    );
}

const withScript = (plan: WorldPlan, atMs: number, run: (stage: Stage) => void): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, regulators: 2 },
  faults: { network: CALM, events: [{ kind: "script", atMs, lastsMs: 0, run }] },
});

export const pausedTakeovers = (plan: WorldPlan): WorldPlan =>
  withScript(calm(plan, crowd(4, 30, 80)), 1_500, pauseForRepair);

export const withTakeoverAtSwitch = (plan: WorldPlan): WorldPlan => withScript(plan, 1, awaitSwitch);
