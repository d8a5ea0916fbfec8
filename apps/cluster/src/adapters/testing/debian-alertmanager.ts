/** The Alertmanager that Debian installs, on loopback, with a configuration of the test's own and without cluster gossip. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../postgres/instance-probe.ts";
import { makeTestFolder, removeTestFolder } from "../postgres/test-folders.ts";
import { waitUntil } from "./wait.ts";

const PROGRAM = "/usr/bin/prometheus-alertmanager";
const START_MS = 30_000;

export const hasAlertmanager = (): boolean => existsSync(PROGRAM);

interface FiringAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly endsAt: string;
}

export interface DebianAlertmanager {
  readonly url: string;
  firing(): Promise<FiringAlert[]>;
  /** On the same port and storage. Alerts are not stored, so it comes back without any. */
  restart(): Promise<void>;
  stop(): Promise<void>;
}

export async function startAlertmanager(): Promise<DebianAlertmanager> {
  const folder = await makeTestFolder();
  const address = `127.0.0.1:${await freePort()}`;
  const url = `http://${address}`;
  const configuration = join(folder, "alertmanager.yml");
  writeFileSync(configuration, "route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n");
  const flags = [
    `--config.file=${configuration}`,
    `--storage.path=${folder}`,
    `--web.listen-address=${address}`,
    "--cluster.listen-address=",
  ];
  const firing = async () => (await (await fetch(`${url}/api/v2/alerts`)).json()) as FiringAlert[];
  async function run(): Promise<() => Promise<unknown>> {
    const server = spawn(PROGRAM, flags, { stdio: "ignore" });
    const exited = once(server, "exit");
    const end = () => {
      server.kill();
      return exited;
    };
    await waitUntil(() => firing().then(Array.isArray, () => false), "Debian's Alertmanager", START_MS).catch(
      (error: unknown) => end().then(() => Promise.reject(error)),
    );
    return end;
  }
  let end = await run();
  return {
    url,
    firing,
    async restart() {
      await end();
      end = await run();
    },
    async stop() {
      await end();
      await removeTestFolder(folder);
    },
  };
}
