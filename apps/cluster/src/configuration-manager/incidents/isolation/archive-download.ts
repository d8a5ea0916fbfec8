/**
 * Serves an isolated server's archive as a file download, for browsers and the CLI. It is too large for a procedure's
 * response, but has the same permission check and audit logging.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { type Actor, AdministrationError, type AuditTrail } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { Route } from "../../api/server.ts";
import type { Isolation } from "./isolation.ts";

export const ARCHIVES_PATH = "/isolated/";

const refuse = (response: ServerResponse, status: number, error: string): void =>
  void response.writeHead(status).end(JSON.stringify({ error }));

async function sendArchive(
  actor: Actor | null,
  { url = "", method }: Pick<IncomingMessage, "url" | "method">,
  response: ServerResponse,
  isolation: Isolation,
  audit: AuditTrail,
): Promise<void> {
  if (actor === null) return refuse(response, 401, "Log in first.");
  if (!isAllowed(actor.role, "server.isolate"))
    return refuse(response, 403, `Your role (${actor.role}) may not download archives.`);
  if (method !== "GET") return refuse(response, 405, "Archives are read only.");
  try {
    const archive = await isolation.archive(url.slice(ARCHIVES_PATH.length));
    const { archiveId: subject, bytes, sha256 } = archive;
    const detail = JSON.stringify({ bytes, sha256 });
    await audit.append({ actor, action: "isolation.export", subject, reason: null, detail, outcome: "succeeded" });
    response.writeHead(200, {
      "content-type": "application/gzip",
      "content-length": bytes,
      "content-disposition": `attachment; filename="${subject}.tar.gz"`,
      digest: `sha-256=${Buffer.from(sha256, "hex").toString("base64")}`,
    });
    await pipeline(archive.read(), response);
  } catch (error) {
    // The client may disconnect at any time.
    if (response.headersSent) return void response.destroy();
    if (error instanceof AdministrationError) refuse(response, error.code === "not-found" ? 404 : 503, error.message);
    else refuse(response, 503, "Try again in a moment.");
  }
}

export const archiveRoute = (isolation: Isolation, audit: AuditTrail): Route => ({
  path: ARCHIVES_PATH,
  serve: (request, response, caller) =>
    caller().then(
      (actor) => sendArchive(actor, request, response, isolation, audit),
      () => refuse(response, 503, "The token cannot be checked now; try again in a moment."),
    ),
});
