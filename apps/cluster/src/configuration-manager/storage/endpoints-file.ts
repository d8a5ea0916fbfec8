/** DATA/run/endpoints.json: the managers' addresses. The console and the CLI read it for every request. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

export interface AdministrationEndpoint {
  readonly server: string;
  readonly url: string;
  readonly primary: boolean;
}

export function writeEndpoints(file: string, administration: readonly AdministrationEndpoint[]): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}.tmp`, `${JSON.stringify({ administration })}\n`, { flush: true });
  renameSync(`${file}.${process.pid}.tmp`, file);
}

/** The current or most recent primary manager. */
export function primaryManager(file: string): string | undefined {
  if (!existsSync(file)) return undefined;
  const { administration } = JSON.parse(readFileSync(file, "utf8")) as { administration: AdministrationEndpoint[] };
  return administration.find(({ primary }) => primary)?.server;
}
