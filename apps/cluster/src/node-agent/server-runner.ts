/**
 * Runs one server of a node: its certificate, process and restarts. A process that exits is replaced immediately, with
 * increasing back-off if it keeps crashing. Kills ordered by the manager cause no back-off: they do not predict another
 * crash, and an attacker who can get servers declared faulty must not be able to keep their slots empty.
 *
 * Each process has its own incarnation and certificate. It starts while the certificate is still being requested, since
 * it must first load its program and read its journal, and waits for the file before opening its links.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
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
import { layDownKeys } from "../runtime/identity-files.ts";
import { isIdentityOld } from "../runtime/identity-renewal.ts";
import { processIncarnation } from "../runtime/incarnation.ts";

/** Before the second try; the first one is made at once. */
const PAUSE_FIRST_MS = 50;
const PAUSE_MAX_MS = 5_000;
/** A process that lived this long starts again without a pause. */
const SETTLED_AFTER_MS = 10_000;

export interface RunnerSurroundings {
  readonly supervisor: ProcessSupervisor;
  readonly tlsFolder: (server: string) => string;
  readonly authorityPem: string;
  /** Asks the manager until there is an answer; rejects when the server is no longer to run. */
  readonly certify: (
    order: ServerOrder,
    incarnation: string,
    publicKeyPem: string,
  ) => Promise<{ certificatePem: string; serial: string }>;
  readonly environment: (order: ServerOrder, incarnation: string) => Record<string, string>;
  readonly command: (order: ServerOrder) => readonly string[];
  readonly changed: () => void;
}

export class ServerRunner {
  order: ServerOrder;
  readonly #surroundings: RunnerSurroundings;
  #report: ServerReport;
  #record: ProcessRecord | undefined;
  #starting = false;
  #starts = 0;
  #nextStart: NodeJS.Timeout | undefined;
  #startedAt = 0;
  #pauseMs = 0;
  /** This process was ended by order, or for another to take its place: its end is no failure. */
  #isShutDown = false;
  /** Incarnation of the process whose next certificate is being asked for. */
  #renewing: string | undefined;
  /** Incarnation of the order whose entry has been started. */
  #entryUsedBy = "";

  constructor(order: ServerOrder, surroundings: RunnerSurroundings) {
    this.order = order;
    this.#surroundings = surroundings;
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

  /** Takes over a process that survived the agent before this one; one that was being isolated ends, since nobody keeps anything of it now. */
  adopt(previous: ServerReport | undefined): void {
    const record = this.#surroundings.supervisor.adopt(this.order.server);
    // One that still waits for its certificate waits for an agent that is gone.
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

  /** Brings the process into the state the order wants. */
  async follow(order: ServerOrder): Promise<void> {
    const replaced = order.incarnation !== this.order.incarnation || order.port !== this.order.port;
    const settingsChanged = settingsText(order) !== settingsText(this.order);
    this.order = order;
    // Its end brings what is wanted then; a signal to end in order would have it go on.
    if (this.#report.state === "isolated") return;
    if (order.desired === "stopped") await this.stop();
    else if (order.desired === "killed") this.#kill();
    else if (this.#record && (replaced || settingsChanged)) await this.#replace(this.#record);
    else await this.start();
  }

  async start(): Promise<void> {
    if (this.#record || this.#starting || this.order.desired !== "running") return;
    this.#starting = true;
    // A drill's entry is for one process, unless it says otherwise: what is started after it is the honest server again.
    const isSpent = this.#entryUsedBy === this.order.incarnation && this.order.settings.entryLasts === undefined;
    const order = isSpent ? withoutEntry(this.order) : this.order;
    const incarnation = processIncarnation(order.incarnation, Date.now(), ++this.#starts);
    try {
      this.#update({ incarnation, state: "starting", pid: null });
      const certified = this.#layDownIdentity(order, incarnation);
      // A failure is seen below, after the process has been started.
      certified.catch(() => undefined);
      await this.#startProcess(order, incarnation);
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

  async #startProcess(order: ServerOrder, incarnation: string): Promise<void> {
    const [command, ...rest] = this.#surroundings.command(order);
    this.#record = await this.#surroundings.supervisor.start({
      name: order.server,
      command: command as string,
      arguments: rest,
      environment: this.#surroundings.environment(order, incarnation),
    });
    this.#isShutDown = false;
    this.#startedAt = performance.now();
    this.#entryUsedBy = order.incarnation;
    this.#update({ pid: this.#record.pid });
  }

  /** What was ordered, or ended, while a process was being started. */
  #settle(started: ServerOrder): void {
    const { desired, incarnation } = this.order;
    if (!this.#record) {
      if (desired === "running") this.#scheduleStart();
      return;
    }
    // Its end brings the one that is wanted now, or none.
    if (desired === "stopped" || desired === "killed" || incarnation !== started.incarnation)
      void this.#replace(this.#record);
  }

  async #replace(record: ProcessRecord): Promise<void> {
    this.#isShutDown = true;
    await stop(record, { graceMs: 3_000 });
  }

  /** The supervisor saw this server's process end. */
  ended(record: ProcessRecord, end: ProcessEnd): void {
    if (record.pid !== this.#record?.pid) return;
    this.#record = undefined;
    const cause = end.adopted ? "ended" : end.signal ? `signal ${end.signal}` : `exit code ${end.exitCode}`;
    const isOrdered = this.#isShutDown || this.order.desired !== "running";
    const { incarnation } = this.#report;
    const lastExit = { incarnation, at: Date.now(), cause, ...(isOrdered && { isOrdered }) };
    this.#update({ state: this.order.desired === "running" ? "exited" : "stopped", pid: null, serial: "", lastExit });
    if (this.order.desired === "running") this.#scheduleStart();
  }

  /** Ends this process if it is still the one named; the next one is started at once. An isolated one ends when what it had is kept. */
  shutDown(incarnation: string): void {
    if (!this.#record || this.#report.incarnation !== incarnation || this.#report.state === "isolated") return;
    this.#isShutDown = true;
    kill(this.#record);
  }

  /**
   * Freezes this process if it is still the one named, with everything it has started, and ends it once what is worth keeping of it has
   * been kept.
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

  /** Lays down a new certificate for the process that runs, before the one it has ends. */
  async renewIdentity(): Promise<void> {
    const { incarnation, state } = this.#report;
    if (this.#starting || !this.#record || state !== "running" || isSelfCertified(this.order)) return;
    const folder = this.#surroundings.tlsFolder(this.order.server);
    if (this.#renewing === incarnation || !isIdentityOld(folder)) return;
    this.#renewing = incarnation;
    try {
      const keys = await generateLinkKeyPair();
      const { certificatePem, serial } = await this.#surroundings.certify(this.order, incarnation, keys.publicKeyPem);
      if (this.#report.incarnation !== incarnation) return;
      layDownKeys(folder, keys.privateKeyPem, certificatePem);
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

  /** The manager certifies itself: it holds the authority, and nobody else is there at a cold start. */
  async #layDownIdentity(order: ServerOrder, incarnation: string): Promise<{ serial: string; evidenceKeyPem: string }> {
    if (isSelfCertified(order)) return { serial: "", evidenceKeyPem: "" };
    const folder = this.#surroundings.tlsFolder(order.server);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // Of the process before: this one waits for its own.
    rmSync(join(folder, TLS_FILES.certificate), { force: true });
    const keys = await generateLinkKeyPair();
    const evidence = order.component === "execution-server" ? await generateEvidenceKeyPair() : undefined;
    const { certificatePem, serial } = await this.#surroundings.certify(order, incarnation, keys.publicKeyPem);
    // The server's process went on to another incarnation meanwhile: this certificate is nobody's.
    if (this.#report.incarnation !== incarnation) return { serial: "", evidenceKeyPem: "" };
    const write = (file: string, text: string): void => writeFileSync(join(folder, file), text, { mode: 0o600 });
    write(TLS_FILES.authority, this.#surroundings.authorityPem);
    if (evidence) write(TLS_FILES.evidenceKey, evidence.privateKeyPem);
    layDownKeys(folder, keys.privateKeyPem, certificatePem);
    return { serial, evidenceKeyPem: evidence?.publicKeyPem ?? "" };
  }

  #update(change: Partial<ServerReport>): void {
    this.#report = { ...this.#report, ...change, since: Date.now() };
    this.#surroundings.changed();
  }
}

/** The manager certifies itself; companions have no certificate at all. */
const isSelfCertified = ({ component }: ServerOrder): boolean => component === "configuration-manager";

function withoutEntry(order: ServerOrder): ServerOrder {
  const { entry: _entry, entryLasts: _entryLasts, ...settings } = order.settings;
  return { ...order, settings };
}

/** What makes a running process an outdated one; an entry that is gone again is no reason to restart anything. */
const settingsText = (order: ServerOrder): string => JSON.stringify(withoutEntry(order).settings);
