/**
 * The console's host process. It migrates the login database, and runs the Next.js server as a child that it restarts on
 * exit. It has no cluster certificate and no links: the console reaches the cluster only through the administration
 * API. The child exits when this process does.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { migrateDeploy, migrationsDirectory } from "@redoubt/database/migrate";
import { readProxyEnvironment } from "@redoubt/delivery/http";
import { createLogger } from "./adapters/logging/index.ts";
import { DatabaseKeeper } from "./adapters/postgres/index.ts";
import { engineFlags } from "./engine-flags.ts";
import { inheritedEnvironment, readServerEnvironment } from "./env.ts";
import { collectGarbage } from "./adapters/collect-garbage.ts";
import { readableFiles } from "./runtime/data-layout.ts";
import { externalDatabases } from "./runtime/databases.ts";
import { recordProcess } from "./runtime/record-process.ts";
import { GivenDatabase } from "./server-base/given-database.ts";

const RESTART_PAUSE_MS = 500;
const environment = readServerEnvironment();
const { data, settings } = environment;
const layout = readableFiles(environment);
const log = createLogger({ name: "console", level: environment.logLevel });

const ownKeeper = (): DatabaseKeeper =>
  new DatabaseKeeper({
    database: "auth",
    externalUrl: externalDatabases(data).auth,
    embedded: {
      dataDirectory: layout.postgres("auth"),
      port: Number(settings.authPostgresPort),
      onPid: (pid) => recordProcess(layout.run, "postgres-auth", pid),
      onLog: (line: string) => log.info({ postgres: "auth" }, line),
    },
    onState: (state) => {
      log.info({ state }, "database");
      if (state.kind === "up" && state.pid !== undefined) recordProcess(layout.run, "postgres-auth", state.pid);
    },
  });
const database = settings.givenFiles === undefined ? ownKeeper() : new GivenDatabase(settings.givenFiles);

let child: ChildProcess | undefined;
let ending = false;

function firstAdministrator(): Record<string, string> {
  const file = layout.firstAdministrator;
  if (!existsSync(file)) return {};
  const { email, password } = JSON.parse(readFileSync(file, "utf8")) as { email: string; password: string };
  return { REDOUBT_ADMIN_EMAIL: email, REDOUBT_ADMIN_PASSWORD: password };
}

/**
 * The file has one secret on each line, the newest first. With several, better-auth signs and encrypts with the newest, and
 * decrypts with the one that a value names, or with the oldest if it names none.
 */
function authSecrets(): Record<string, string> {
  const secrets = readFileSync(join(layout.secrets, "auth-secret"), "utf8").trim().split("\n");
  const versions = secrets.map((secret, index) => `${secrets.length - index}:${secret}`);
  return {
    BETTER_AUTH_SECRET: secrets.at(-1) ?? "",
    ...(secrets.length > 1 && { BETTER_AUTH_SECRETS: versions.join() }),
  };
}

function runConsole(): void {
  const entry = join(import.meta.dirname, "..", "..", "console", ".next", "standalone", "apps", "console", "server.js");
  const { http, https } = readProxyEnvironment();
  const proxyFlags =
    http || https ? ["--import", pathToFileURL(join(import.meta.dirname, "console-proxy.js")).href] : [];
  child = spawn(process.execPath, [...engineFlags("console"), ...proxyFlags, entry], {
    stdio: ["ignore", "inherit", "inherit"],
    env: {
      ...inheritedEnvironment(),
      NODE_ENV: "production",
      NEXT_TELEMETRY_DISABLED: "1",
      PORT: settings.port ?? "",
      HOSTNAME: "127.0.0.1",
      // Longer than the usual proxies keep an idle connection, so that they close it first.
      KEEP_ALIVE_TIMEOUT: "125000",
      AUTH_DATABASE_URL: database.url(),
      ...authSecrets(),
      BETTER_AUTH_URL: `http://127.0.0.1:${settings.port}`,
      REDOUBT_ENDPOINTS: layout.endpoints,
      ...firstAdministrator(),
    },
  });
  if (child.pid !== undefined && settings.givenFiles === undefined) recordProcess(layout.run, "console-web", child.pid);
  child.once("exit", (code, signal) => {
    if (ending) return;
    log.warn({ code, signal }, "the console's server exited; restarting it");
    setTimeout(runConsole, RESTART_PAUSE_MS);
  });
}

async function end(): Promise<void> {
  ending = true;
  child?.kill("SIGTERM");
  await database.stop({ leaveRunning: false });
  process.exit(0);
}

process.once("SIGTERM", () => void end());
process.once("SIGINT", () => void end());
await database.start();
await migrateDeploy(database.url(), migrationsDirectory("auth"));
runConsole();
await collectGarbage();
