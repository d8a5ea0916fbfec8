/**
 * Passes the calls of a backup command on to the node agents, to which only the manager has links. The replies contain all
 * of the cluster's data, so only a caller with the data folder's own token is served.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { RunRecord } from "../../../archive/backup-records.ts";
import { messageOf } from "../../../archive/file-errors.ts";
import {
  AGENT_OPERATIONS,
  BACKUP_CALLS_PATH,
  handOverRun,
  readMemory,
  relayedCallSchema,
} from "../../../archive/host-operations.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { packGeneral, unpackGeneral } from "../../../runtime/record-codec.ts";
import type { Actor } from "../../api/actor.ts";
import type { Route } from "../../api/server.ts";

const REQUEST_BYTES_MAX = 256 * 1024;

export interface BackupRelay {
  readonly agents: Pick<Calls, "ask">;
  readonly memoryText: () => string;
  readonly takeRun: (record: RunRecord) => boolean;
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of request as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > REQUEST_BYTES_MAX) throw new Error(`a call has at most ${REQUEST_BYTES_MAX} bytes`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

async function answer({ agents, memoryText, takeRun }: BackupRelay, body: Buffer, signal: AbortSignal) {
  const { node, operation: name, input, timeoutMs } = relayedCallSchema.parse(unpackGeneral(body));
  if (name === readMemory.name) return memoryText();
  if (name === handOverRun.name) return takeRun(handOverRun.input.parse(input));
  const operation = AGENT_OPERATIONS.find((each) => each.name === name);
  if (!operation || node === null) throw new Error(`the manager's version of Redoubt has no operation ${name}`);
  return agents.ask(node, operation, input, { timeoutMs, signal });
}

/** Never rejects. */
export async function relayBackupCall(
  actor: Actor | null,
  request: IncomingMessage,
  response: ServerResponse,
  relay: BackupRelay,
): Promise<void> {
  const refuse = (status: number, error: string): void =>
    void response.writeHead(status).end(JSON.stringify({ error }));
  if (actor?.via !== "local") return refuse(403, "a backup needs the administration token of a manager's data folder");
  if (request.method !== "POST") return refuse(405, "POST expected");
  const gone = new AbortController();
  response.once("close", () => gone.abort());
  try {
    const reply = packGeneral(await answer(relay, await bodyOf(request), gone.signal));
    response.writeHead(200, { "content-type": "application/msgpack" }).end(reply);
  } catch (error) {
    refuse(502, messageOf(error));
  }
}

export const backupRoute = (relay: BackupRelay): Route => ({
  path: BACKUP_CALLS_PATH,
  serve: async (request, response, caller) =>
    relayBackupCall(await caller().catch(() => null), request, response, relay),
});
