/** DATA/run/endpoints.json: the managers' addresses. The console and the CLI read it for every request. */
import { existsSync, readFileSync } from "node:fs";
import { replaceFile } from "../../adapters/disk/replace-file.ts";

export interface AdministrationEndpoint {
  readonly server: string;
  readonly url: string;
  readonly primary: boolean;
}

export function writeEndpoints(file: string, administration: readonly AdministrationEndpoint[]): void {
  replaceFile(file, `${JSON.stringify({ administration })}\n`, { folderMode: 0o777, isShared: true });
}

/** The current or most recent primary manager. */
export function primaryManager(file: string): string | undefined {
  if (!existsSync(file)) return undefined;
  const { administration } = JSON.parse(readFileSync(file, "utf8")) as { administration: AdministrationEndpoint[] };
  return administration.find(({ primary }) => primary)?.server;
}
