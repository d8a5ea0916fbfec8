/**
 * What a drill does on the host of a server. Only processes recorded in the host's data folder are touched, and only while
 * their PID and start time match, so a reused PID is never hit. Arguments and results must survive JSON.
 */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import {
  freeze,
  freezeFamily,
  isAlive,
  kill,
  killFamily,
  type ProcessRecord,
  readProcessRecord,
  signalProcess,
  thaw,
} from "../../adapters/supervisor/index.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { type Act, readActs } from "../acts.ts";
import { until } from "../channel.ts";
import { type OrderedFault, writeOrderedFault } from "../ordered-fault.ts";
import { addTickets, readTickets } from "../ticket-file.ts";
import { openTunnel, type TunnelSettings } from "./tunnel.ts";

const run = promisify(execFile);
const EXIT_LIMIT_MS = 40_000;

export interface NamedProcess {
  readonly name: string;
  readonly pid: number;
}

export class HostActions {
  readonly #data: string;
  readonly #address: string;
  readonly #frozen = new Map<string, ProcessRecord>();
  #tunnel: { readonly key: string; readonly close: () => Promise<void> } | undefined;

  /** @param address on which this host's agent listens */
  constructor(data: string, address: string) {
    this.#data = data;
    this.#address = address;
  }

  /** Null unless a process of that name is alive. */
  pidOf(name: string): number | null {
    return this.#live(name)?.pid ?? null;
  }

  kill(process: NamedProcess): void {
    kill(this.#recordOf(process));
  }

  freeze(process: NamedProcess): void {
    const record = this.#recordOf(process);
    this.#frozen.set(record.name, record);
    freeze(record);
  }

  /** The process may have been killed and replaced meanwhile, leaving nothing to resume. */
  thaw(name: string): void {
    const record = this.#frozen.get(name);
    this.#frozen.delete(name);
    if (record) thaw(record);
  }

  thawAll(): void {
    for (const name of this.#frozen.keys()) this.thaw(name);
  }

  /** Tells a drill's process to begin, or to read its fault. False if it is gone. */
  signal({ name, pid }: NamedProcess, fault: OrderedFault | null): boolean {
    const record = this.#live(name);
    if (record?.pid !== pid) return false;
    if (fault !== null) writeOrderedFault(this.#data, name, fault);
    return signalProcess(record, "SIGUSR2");
  }

  acts(server: string): Act[] {
    return readActs(this.#data, server);
  }

  tickets(): string[] {
    return readTickets(this.#data);
  }

  addTickets(tickets: readonly string[]): void {
    addTickets(this.#data, tickets);
  }

  /** Kills a master's database, and copies its files or puts that copy back. It is not restarted while its master is frozen. */
  async changeDatabase(master: NamedProcess, database: NamedProcess, step: "copy" | "restore"): Promise<void> {
    const folder = this.#folderOf(database.name.replace(/^postgres-/, ""));
    const copy = `${folder}.drill-copy`;
    const before = this.#recordOf(database);
    if (step === "copy") await rm(copy, { recursive: true, force: true });
    else if (!existsSync(copy)) throw new Error(`there is no copy of ${database.name}`);
    this.freeze(master);
    try {
      // PostgreSQL's backends leave its process group, and would change files during the copy.
      freezeFamily(before);
      killFamily(before);
      await until(EXIT_LIMIT_MS, () => (isAlive(before) ? undefined : true));
      if (step === "restore") await rm(folder, { recursive: true });
      await (step === "copy" ? run("cp", ["-a", folder, copy]) : run("mv", [copy, folder]));
    } finally {
      this.thaw(master.name);
    }
  }

  /** Replaces the tunnel of an earlier run. */
  async openTunnel(settings: TunnelSettings): Promise<void> {
    if (this.#tunnel?.key === settings.key) return;
    await this.closeTunnel();
    this.#tunnel = { key: settings.key, close: await openTunnel(this.#address, settings) };
  }

  async closeTunnel(): Promise<void> {
    const tunnel = this.#tunnel;
    this.#tunnel = undefined;
    await tunnel?.close();
  }

  #live(name: string): ProcessRecord | undefined {
    const record = readProcessRecord(dataLayout(this.#data).run, name);
    return record && isAlive(record) ? record : undefined;
  }

  #recordOf({ name, pid }: NamedProcess): ProcessRecord {
    const record = this.#live(name);
    if (record?.pid !== pid) throw new Error(`${name}: process ${pid} is not the recorded one`);
    return record;
  }

  /** Where an instance keeps its files (adapters/postgres/data-folder.ts). */
  #folderOf(database: string): string {
    const wanted = dataLayout(this.#data).postgres(database);
    const pointer = join(wanted, "location");
    return join(existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : wanted, "cluster");
  }
}
