/** Isolates a server: the node agent freezes it, archives it, and has a clean process started. */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ProcessOrderMessage } from "@redoubt/shared";
import { type CapturePlaces, capture } from "../isolation/capture.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { ServerRunner } from "./server-runner.ts";

type Agent = Pick<ServerProcess, "layout" | "environment" | "log">;

/** Kills the server immediately, or isolates it first. */
export async function endServer(
  agent: Agent,
  runner: ServerRunner,
  { server, incarnation, action, archive }: ProcessOrderMessage,
): Promise<void> {
  if (action === "shutDown") return runner.shutDown(incarnation);
  const { node } = agent.environment;
  const { component, settings } = runner.order;
  const about = { archiveId: server, reason: "", by: "", ...archive, server, component, node, incarnation };
  try {
    await runner.isolate(incarnation, async (pid) => {
      try {
        const kept = await capture({ ...about, pid }, placesOf(agent, server, settings.application));
        const { archiveId, bytes, failure } = kept;
        agent.log.warn({ server, archiveId, bytes, failure }, "a server was isolated");
      } finally {
        cleanFolder(agent.layout.serverFolder(node, server));
      }
    });
  } catch (error) {
    agent.log.error(
      { server, error: error instanceof Error ? error.message : error },
      "an isolated server could not be archived",
    );
  }
}

/** What to capture (its folder, application and log), and where the secrets to redact are, including its own keys. */
function placesOf({ layout, environment }: Agent, server: string, application: string | undefined): CapturePlaces {
  const folder = layout.serverFolder(environment.node, server);
  return {
    archives: layout.isolated,
    folders: application === undefined ? { folder } : { folder, application: join(layout.applications, application) },
    logs: layout.logs,
    secrets: [layout.tls(environment.node, server), layout.secrets, layout.authority],
  };
}

/** The next process inherits only the journal, whose records are self-verifying. */
function cleanFolder(folder: string): void {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder))
    if (name !== "journal") rmSync(join(folder, name), { recursive: true, force: true });
}
