/** The requests with which a manager on another host isolates, rejuvenates and drills this node's servers. */
import type { Calls } from "../../runtime/calls/calls.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import { corruptRecord, flipRecord } from "./corrupt-record.ts";
import { DrillHelper, drillAction } from "./drill-helper.ts";
import { hostArchives, shortenedArchives } from "./list-archives.ts";
import { answerRestartCheck, checkRestart } from "./restart-problem.ts";
import { stage, stageBundle } from "./stage-bundle.ts";

export function answerRemoteRequests(
  calls: Calls,
  { environment, layout }: Pick<ServerProcess, "environment" | "layout">,
): void {
  const helper = new DrillHelper(environment);
  calls.answer(drillAction, (request) => helper.ask(request));
  calls.answer(hostArchives, () => shortenedArchives(layout.isolated));
  calls.answer(checkRestart, (request) => answerRestartCheck(environment, request));
  calls.answer(stageBundle, (hash) => stage(environment.data, hash));
  calls.answer(corruptRecord, ({ server, record }) => flipRecord(layout.journal(environment.node, server), record));
}
