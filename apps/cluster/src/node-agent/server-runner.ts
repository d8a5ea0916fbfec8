/**
 * Runs one server of a node: its certificate, process and restarts. A process that exits is replaced immediately, with
 * increasing back-off if it keeps crashing. Kills ordered by the manager cause no back-off: they do not predict another
 * crash, and an attacker who can get servers declared faulty must not be able to keep their slots empty.
 *
 * Each process has its own incarnation and certificate. It starts while the certificate is still being requested, since
 * it must first load its program and read its journal, and waits for the file before opening its links.
 */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ServerOrder, ServerReport } from "@redoubt/shared";
import { generateEvidenceKeyPair, generateLinkKeyPair } from "../adapters/certificates/index.ts";
import {
  freezeFamily,
  kill,
  killFamily,
  type ProcessEnd,
  type ProcessRecord,
  type ProcessSupervisor,
  stop,
} from "../adapters/supervisor/index.ts";
import { TLS_FILES } from "../runtime/data-layout.ts";
import { writeForServer, writeKeys } from "../runtime/identity-files.ts";
import { isIdentityOld } from "../runtime/identity-renewal.ts";
import { processIncarnation } from "../runtime/incarnation.ts";
import { MANAGER_RESTARTS } from "./planned-restart.ts";
import { NOT_SEPARATED_CAUSE, NotSeparatedError } from "./separation/requirement.ts";
import type { Separated } from "./separation/separator.ts";

/** The delay before the second restart; the first is immediate. */
const PAUSE_FIRST_MS = 50;
const PAUSE_MAX_MS = 5_000;
/** A process that lived this long is restarted without back-off. */
const SETTLED_AFTER_MS = 10_000;
/** How the storage engine ends a process when a corrupt file trips one of its assertions. */
const NATIVE_CRASHES: ReadonlySet<string | null> = new Set(["SIGABRT", "SIGBUS", "SIGSEGV"]);

export interface RunnerDependencies {
  readonly supervisor: ProcessSupervisor;
  readonly tlsFolder: (server: string) => string;
  readonly authorityPem: () => string;
  /** Retries the request to the manager until it is answered. Rejects if the server should no longer run. */
  readonly certify: (
    order: ServerOrder,
    incarnation: string,
    publicKeyPem: string,
  ) => Promise<{ certificatePem: string; serial: string }>;
  readonly environment: (order: ServerOrder, incarnation: string) => Record<string, string>;
  readonly command: (order: ServerOrder) => readonly string[];
  /** Fetches what the server needs from the manager. Rejects if the server should no longer run. */
  readonly prepare?: (order: ServerOrder) => Promise<void>;
  /** False if the journal could not be emptied. */
  readonly emptyJournal?: (rebuild: string) => Promise<boolean>;
  /** Called after two native crashes in a row. The next process rebuilds the store from its journal. */
  readonly discardStore?: () => void;
  /** Resolves with the reason if the server must not start from its journal. */
  readonly admitJournal?: (order: ServerOrder) => Promise<string | undefined>;
  /** Prepares the files and the enclosure of the next process, if its component is separated. */
  readonly separate: (order: ServerOrder) => Promise<Separated | undefined>;
  readonly changed: () => void;
}

function exitCause({ adopted, signal, exitCode }: ProcessEnd, isOrdered: boolean): string {
  // Only its parent learns how a process exited.
  if (adopted) return isOrdered ? "stopped on purpose" : "cause unknown";
  return signal ? `signal ${signal}` : `exit code ${exitCode}`;
}

export class ServerRunner {
  order: ServerOrder;
  readonly #dependencies: RunnerDependencies;
  #report: ServerReport;
  #record: ProcessRecord | undefined;
  #starting = false;
  #starts = 0;
  #nextStart: NodeJS.Timeout | undefined;
  #startedAt = 0;
  #pauseMs = 0;
  #nativeCrashes = 0;
  /** This process was stopped on command or to be replaced, so its exit is not a failure. */
  #isShutDown = false;
  /** The incarnation whose certificate is being renewed. */
  #renewing: string | undefined;
  /** Incarnation of the order whose entry has been started. */
  #entryUsedBy = "";

  constructor(order: ServerOrder, dependencies: RunnerDependencies) {
    this.order = order;
    this.#dependencies = dependencies;
    this.#report = {
      server: order.server,
      component: order.component,
      incarnation: "",
      state: "stopped",
      pid: null,
      serial: "",
      evidenceKeyPem: "",
      since: Date.now(),
    };
  }

  get report(): ServerReport {
    return this.#report;
  }

  /** Adopts a process that survived the previous agent. One that was being isolated is killed: its capture is lost. */
  adopt(previous: ServerReport | undefined): void {
    const record = this.#dependencies.supervisor.adopt(this.order.server);
    // A process that is still waiting for its certificate would never get it from the previous agent.
    const isWhole = previous?.pid === record?.pid && (previous?.serial !== "" || isSelfCertified(this.order));
    if (!record || !previous || !isWhole || previous.state === "isolated") {
      if (record) kill(record);
      return;
    }
    this.#record = record;
    this.#startedAt = Date.parse(record.startedAt);
    if (previous.incarnation.startsWith(`${this.order.incarnation}.`)) this.#entryUsedBy = this.order.incarnation;
    this.#report = { ...previous, state: "running" };
  }

  /** Reconciles the process with the order's desired state. */
  async follow(order: ServerOrder): Promise<void> {
    const replaced = order.incarnation !== this.order.incarnation || order.port !== this.order.port;
    const settingsChanged = settingsText(order) !== settingsText(this.order);
    this.order = order;
    // The order is applied when it exits. A graceful stop signal would resume the frozen process.
    if (this.#report.state === "isolated") return;
    if (order.desired === "stopped") await this.stop();
    else if (order.desired === "killed") this.#kill();
    else if (this.#record && (replaced || settingsChanged)) await this.#replace(this.#record);
    else await this.start();
  }

  async start(): Promise<void> {
    if (this.#record || this.#starting || this.order.desired !== "running") return;
    this.#starting = true;
    // A drill's entry applies to one process unless it is marked as lasting. Later processes are honest.
    const isSpent = this.#entryUsedBy === this.order.incarnation && this.order.settings.entryLasts === undefined;
    const order = isSpent ? withoutEntry(this.order) : this.order;
    const incarnation = processIncarnation(order.incarnation, Date.now(), ++this.#starts);
    // A start that fails before there is a process backs off like a crash.
    this.#startedAt = performance.now();
    try {
      this.#update({ incarnation, state: "starting", pid: null });
      await this.#dependencies.prepare?.(order);
      const cause = await this.#dependencies.admitJournal?.(order);
      if (cause !== undefined) this.#refuse(incarnation, cause);
      const separated = await this.#dependencies.separate(order).catch((error: unknown) => {
        if (error instanceof NotSeparatedError) this.#refuse(incarnation, NOT_SEPARATED_CAUSE, error);
        throw error;
      });
      const certified = this.#writeIdentity(order, incarnation);
      // A failure is handled below, after the process has started.
      certified.catch(() => undefined);
      const { rebuild } = order;
      if (rebuild !== undefined && (await this.#dependencies.emptyJournal?.(rebuild)))
        this.#update({ rebuilt: rebuild });
      await this.#startProcess(order, incarnation, separated);
      const { serial, evidenceKeyPem } = await certified;
      if (this.#record && this.#report.incarnation === incarnation)
        this.#update({ state: "running", serial, evidenceKeyPem });
    } catch (error) {
      if (this.#record) kill(this.#record);
      throw error;
    } finally {
      this.#starting = false;
      this.#settle(order);
    }
  }

  /** Reports why no process was started, so that `redoubt up` and the incident can show it. */
  #refuse(incarnation: string, cause: string, error = new Error(cause)): never {
    this.#update({ state: "exited", lastExit: { incarnation, at: Date.now(), cause } });
    throw error;
  }

  async #startProcess(order: ServerOrder, incarnation: string, separated: Separated | undefined): Promise<void> {
    const [command, ...rest] = this.#dependencies.command(order);
    this.#record = await this.#dependencies.supervisor.start({
      name: order.server,
      command: command as string,
      arguments: rest,
      environment: this.#dependencies.environment(order, incarnation),
      ...(separated?.enclosure && { enclosure: separated.enclosure, workingDirectory: "/" }),
    });
    this.#isShutDown = false;
    this.#startedAt = performance.now();
    this.#entryUsedBy = order.incarnation;
    this.#update({ pid: this.#record.pid, ...(separated && { separation: separated.separation }) });
  }

  /** Handles orders and exits that happened while a process was starting. */
  #settle(started: ServerOrder): void {
    const { desired, incarnation } = this.order;
    if (!this.#record) {
      if (desired === "running") this.#scheduleStart();
      return;
    }
    // When it exits, the currently desired process is started, if any.
    if (desired === "stopped" || desired === "killed" || incarnation !== started.incarnation)
      void this.#replace(this.#record);
  }

  async #replace(record: ProcessRecord): Promise<void> {
    this.#isShutDown = true;
    await stop(record, { graceMs: 3_000 });
  }

  /** Called when the supervisor sees this server's process exit. True if the exit was ordered. */
  ended(record: ProcessRecord, end: ProcessEnd): boolean {
    if (record.pid !== this.#record?.pid) return false;
    this.#record = undefined;
    this.#isShutDown ||= this.order.component === "configuration-manager" && end.exitCode === MANAGER_RESTARTS;
    this.#nativeCrashes = NATIVE_CRASHES.has(end.signal) ? this.#nativeCrashes + 1 : 0;
    if (this.#nativeCrashes > 0 && this.#nativeCrashes % 2 === 0) this.#dependencies.discardStore?.();
    const isOrdered = this.#isShutDown || this.order.desired !== "running";
    const cause = exitCause(end, isOrdered);
    const { incarnation } = this.#report;
    const lastExit = { incarnation, at: Date.now(), cause, ...(isOrdered && { isOrdered }) };
    this.#update({ state: this.order.desired === "running" ? "exited" : "stopped", pid: null, serial: "", lastExit });
    if (this.order.desired === "running") this.#scheduleStart();
    return isOrdered;
  }

  /** Kills the process if it is still this incarnation; the next starts at once. An isolated one is captured first. */
  shutDown(incarnation: string): void {
    if (!this.#record || this.#report.incarnation !== incarnation || this.#report.state === "isolated") return;
    this.#isShutDown = true;
    kill(this.#record);
  }

  /**
   * Freezes the process and its descendants if it is still this incarnation, and kills it once `keep` has captured it.
   */
  async isolate(incarnation: string, keep: (pid: number) => Promise<unknown>): Promise<void> {
    const record = this.#record;
    if (!record || this.#report.incarnation !== incarnation || this.#report.state === "isolated") return;
    freezeFamily(record);
    this.#update({ state: "isolated" });
    try {
      await keep(record.pid);
    } finally {
      this.#isShutDown = true;
      killFamily(record);
    }
  }

  /** Writes a new certificate for the running process before its current one expires. */
  async renewIdentity(): Promise<void> {
    const { incarnation, state } = this.#report;
    if (this.#starting || !this.#record || state !== "running" || isSelfCertified(this.order)) return;
    const folder = this.#dependencies.tlsFolder(this.order.server);
    if (this.#renewing === incarnation || !isIdentityOld(folder)) return;
    this.#renewing = incarnation;
    try {
      const keys = await generateLinkKeyPair();
      const { certificatePem, serial } = await this.#dependencies.certify(this.order, incarnation, keys.publicKeyPem);
      if (this.#report.incarnation !== incarnation) return;
      writeKeys(folder, keys.privateKeyPem, certificatePem);
      this.#update({ serial });
    } finally {
      if (this.#renewing === incarnation) this.#renewing = undefined;
    }
  }

  async stop(): Promise<void> {
    if (this.#record) await stop(this.#record, { graceMs: 5_000 });
  }

  #kill(): void {
    if (this.#record) kill(this.#record);
  }

  #scheduleStart(): void {
    if (this.#nextStart !== undefined) return;
    const lived = performance.now() - this.#startedAt;
    const longerMs = Math.min(PAUSE_MAX_MS, Math.max(PAUSE_FIRST_MS, this.#pauseMs * 2));
    this.#pauseMs = this.#isShutDown || lived > SETTLED_AFTER_MS ? 0 : longerMs;
    this.#isShutDown = false;
    this.#nextStart = setTimeout(() => {
      this.#nextStart = undefined;
      void this.start().catch(() => undefined);
    }, this.#pauseMs);
  }

  /** The manager issues its own certificate: it holds the CA, and nothing else is running at a cold start. */
  async #writeIdentity(order: ServerOrder, incarnation: string): Promise<{ serial: string; evidenceKeyPem: string }> {
    if (isSelfCertified(order)) return { serial: "", evidenceKeyPem: "" };
    const folder = this.#dependencies.tlsFolder(order.server);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // Remove the previous process's certificate, so that this one waits for its own.
    rmSync(join(folder, TLS_FILES.certificate), { force: true });
    const keys = await generateLinkKeyPair();
    const evidence = order.component === "execution-server" ? await generateEvidenceKeyPair() : undefined;
    const { certificatePem, serial } = await this.#dependencies.certify(order, incarnation, keys.publicKeyPem);
    // The server has a newer incarnation by now, so this certificate is unused.
    if (this.#report.incarnation !== incarnation) return { serial: "", evidenceKeyPem: "" };
    const write = (file: string, text: string): void => writeForServer(join(folder, file), text);
    write(TLS_FILES.authority, this.#dependencies.authorityPem());
    if (evidence) write(TLS_FILES.evidenceKey, evidence.privateKeyPem);
    writeKeys(folder, keys.privateKeyPem, certificatePem);
    return { serial, evidenceKeyPem: evidence?.publicKeyPem ?? "" };
  }

  #update(change: Partial<ServerReport>): void {
    this.#report = { ...this.#report, ...change, since: Date.now() };
    this.#dependencies.changed();
  }
}

/** The manager certifies itself; companions have no certificate at all. */
const isSelfCertified = ({ component }: ServerOrder): boolean => component === "configuration-manager";

function withoutEntry(order: ServerOrder): ServerOrder {
  const { entry: _entry, entryLasts: _entryLasts, ...settings } = order.settings;
  return { ...order, settings };
}

/** The settings whose change requires a restart. Removing a drill's entry does not. */
const settingsText = (order: ServerOrder): string => JSON.stringify(withoutEntry(order).settings);
