/** What `redoubt up` prints once the cluster is ready. Secrets are printed only on a terminal, or when `--json` asks for them. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { shellWord } from "@redoubt/shared";
import { defaultClientKey } from "../../default-client.ts";
import { isAdminPasswordGiven, isOutputJournal } from "../../env.ts";
import { printAdvice, printJson } from "../../output.ts";

export interface Launched {
  readonly data: string;
  /** An earlier version was running and has been upgraded in place. */
  readonly wasRunning: boolean;
  /** With `--address`. */
  readonly address?: string;
  /** Why the cluster does not serve yet, if it needs other hosts. */
  readonly waiting?: string;
  readonly clientUrl: string;
  /** Null without `--public-url` or a certificate. */
  readonly publicUrl: string | null;
  readonly consoleUrl: string;
  /** With `--admin-address`. `caFile` is null if the certificate was given. */
  readonly remote?: { readonly url: string; readonly caFile: string | null };
  readonly administrator: { readonly email: string; readonly password: string } | null;
  /** A request to try; null if no valid input could be generated. */
  readonly example: { readonly operation: string; readonly input: unknown; readonly isChange: boolean } | null;
}

const secretFile = (data: string, name: string): string => join(resolve(data), "secrets", name);

export async function presentStart(launched: Launched, { data, json }: { data: string; json: boolean }): Promise<void> {
  const { clientUrl, publicUrl, consoleUrl, remote, administrator } = launched;
  const key = await defaultClientKey(data);
  const emailFile = secretFile(data, "console-admin-shown");
  const email =
    administrator?.email ?? (existsSync(emailFile) ? readFileSync(emailFile, "utf8").trim() : "admin@redoubt.local");
  const showsSecrets = json ? !isOutputJournal() : process.stdout.isTTY === true;
  const password = administrator?.password ?? null;
  const passwordNote =
    password === null ? "" : showsSecrets ? `  password ${password}  (shown this once)` : savePassword(data, password);
  if (json) {
    printJson({
      client: { url: clientUrl, key: showsSecrets ? key : null, ...(publicUrl && { publicUrl }) },
      console: { url: consoleUrl, email, password: showsSecrets ? password : null },
      ...(remote && { remote }),
      ...(launched.waiting && { waiting: launched.waiting }),
      data: launched.data,
    });
  } else {
    const keyFile = secretFile(data, "client-key");
    const authorization = showsSecrets
      ? `'authorization: Bearer ${key}'`
      : `"authorization: Bearer $(cat ${shellWord(keyFile)})"`;
    printAdvice(`
  Console   ${consoleUrl}
            ${email}${passwordNote}
  Clients   ${clientUrl}
            ${publicUrl ? `${publicUrl} from other machines\n            ` : ""}key ${showsSecrets ? key : `in ${keyFile}`}
${remoteLines(remote)}  Data      ${launched.data}

${nextSteps(launched, authorization)}
  Stop: redoubt down --data ${shellWord(launched.data)}
`);
  }
  writeFileSync(emailFile, `${email}\n`, { mode: 0o600 });
  rmSync(secretFile(data, "console-first-admin.json"), { force: true });
}

function nextSteps(launched: Launched, authorization: string): string {
  const { waiting, address, data } = launched;
  const first = waiting
    ? `  The cluster does not serve yet: ${waiting}.`
    : `  Try:  ${exampleCommand(launched, authorization)}`;
  return address === undefined ? first : `${first}\n  Add a host: redoubt node invite NAME --data ${shellWord(data)}`;
}

function remoteLines(remote: Launched["remote"]): string {
  if (remote === undefined) return "";
  const trust = remote.caFile === null ? "" : `            its certificate is signed by ${remote.caFile}\n`;
  return `  Remote    ${remote.url} for the console, redoubt --url and /metrics\n${trust}`;
}

/** Returns the note that is printed in its place. */
function savePassword(data: string, password: string): string {
  if (isAdminPasswordGiven()) return "  password from REDOUBT_ADMIN_PASSWORD";
  const file = secretFile(data, "initial-admin-password");
  writeFileSync(file, `${password}\n`, { mode: 0o600, flush: true });
  return `  password in ${file} (delete the file after reading it)`;
}

/** Names and values of the application are quoted for the shell. */
function exampleCommand({ clientUrl, example }: Launched, authorization: string): string {
  if (example === null) return `curl -s ${clientUrl}/v1/openapi.json`;
  const input = JSON.stringify(example.input).replaceAll("'", "'\\''");
  const idempotency = example.isChange ? " -H 'idempotency-key: first-try'" : "";
  return `curl -s ${clientUrl}/v1/operations/${encodeURIComponent(example.operation)} -H ${authorization} \\
             -H 'content-type: application/json'${idempotency} -d '${input}'`;
}
