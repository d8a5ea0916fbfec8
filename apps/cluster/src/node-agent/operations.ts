/** Everything that the manager can ask of a node agent. */
import type { Calls } from "../runtime/calls/calls.ts";
import { checkAddress, checkCertificate } from "../runtime/calls/setting-operations.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import { answerRemoteRequests } from "./requests/answer.ts";
import { archiveSegments, checkArchiveFolder, SegmentArchiver } from "./requests/archive-segments.ts";
import { answerBackups } from "./requests/backup-session.ts";
import { eraseLogs, eraseLogTexts } from "./requests/erase-logs.ts";
import { addressProblem, certificateProblem } from "./requests/setting-checks.ts";
import { serveFiles } from "./served-files.ts";
import type { ServerRunner } from "./server-runner.ts";

export interface AgentParts {
  readonly server: ServerProcess;
  /** The node's servers, by name. */
  readonly runners: ReadonlyMap<string, ServerRunner>;
}

export function answerOperations(calls: Calls, agent: AgentParts): void {
  serveFiles(calls, agent.server.environment.data);
  answerRemoteRequests(calls, agent.server);
  const archiver = new SegmentArchiver(agent.server.environment);
  calls.answer(checkArchiveFolder, (folder) => archiver.check(folder));
  calls.answer(archiveSegments, (order) => archiver.order(order));
  calls.answer(eraseLogs, (erasure) => eraseLogTexts(agent.server.layout.logs, erasure));
  const { data, node } = agent.server.environment;
  calls.answer(checkAddress, addressProblem);
  calls.answer(checkCertificate, (files) => certificateProblem(data, files));
  const endBackup = answerBackups(calls, { data, node, orderOf: (server) => agent.runners.get(server)?.order });
  agent.server.onStop(async () => endBackup());
}
