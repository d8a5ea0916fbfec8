/**
 * Answers the kubelet's probes. Only the manager knows whether a server has caught up, so the pod asks it. While no manager
 * answers, a process that was ready stays so: requests do not depend on the manager.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { keepsState, serverNumber } from "@redoubt/protocol";
import { SavedReports } from "../../node-agent/saved-reports.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { trustedPins } from "../../runtime/identity-files.ts";
import type { Endpoint } from "../../runtime/joining/addresses.ts";
import { checkInAt } from "../../runtime/joining/client.ts";
import { JoinRefusal } from "../../runtime/joining/protocol.ts";
import { portsOf } from "../../runtime/ports.ts";
import { credentialOf, managersOf } from "./pod-join.ts";
import { POD_PORT_BASE, type PodSettings } from "./pod-settings.ts";

const UNREADY_POLL_MS = 2_000;
/** A replica or master can fall behind without a restart. */
const READY_POLL_MS = 10_000;
const LOCAL_TIMEOUT_MS = 2_000;
const ports = portsOf(POD_PORT_BASE);

export interface PodIdentity {
  readonly nodeKeyFile: string;
}

async function answers(port: number, path: string): Promise<boolean> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { signal: AbortSignal.timeout(LOCAL_TIMEOUT_MS) });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false;
  }
}

export class Probes {
  readonly #settings: PodSettings;
  readonly #reports: SavedReports;
  #managers: Endpoint[];
  #readyProcess: string | undefined;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #isAsking = false;
  /** The manager has seen this pod's token, which names its Kubernetes node. */
  #isIntroduced = false;
  #hasConsole = false;
  #isWaiting = false;

  constructor(settings: PodSettings) {
    this.#settings = settings;
    this.#reports = new SavedReports(dataLayout(settings.data).nodeFolder(settings.pod.name));
    this.#managers = managersOf(settings);
  }

  /** `/readyz` names what is missing. Any other path shows that this process is alive. */
  async listen(): Promise<void> {
    const server = createServer(async (request, response) => {
      const problem = request.url === "/readyz" ? await this.#problem().catch(String) : undefined;
      response.writeHead(problem === undefined ? 200 : 503).end(`${problem ?? "ok"}\n`);
    });
    await once(server.listen(ports.podProbes, "0.0.0.0"), "listening");
  }

  /** Counts as ready, without a server, while the wait lasts. */
  async readyDuring(wait: Promise<void>): Promise<void> {
    this.#isWaiting = true;
    await wait.finally(() => {
      this.#isWaiting = false;
    });
  }

  get #process(): string | undefined {
    const report = this.#reports.read().get(this.#settings.pod.server);
    return report?.state === "running" ? report.incarnation : undefined;
  }

  async #problem(): Promise<string | undefined> {
    if (this.#isWaiting) return undefined;
    const { server, component } = this.#settings.pod;
    const process = this.#process;
    if (process === undefined) return `${server} is not running`;
    if (process !== this.#readyProcess) return `the manager has not confirmed that ${server} has caught up`;
    if (component === "traffic-regulator" && !(await answers(ports.clientApi, "/readyz")))
      return `${server} cannot serve requests`;
    if (component !== "configuration-manager") return undefined;
    this.#hasConsole ||= await answers(ports.console, "/login");
    return this.#hasConsole ? undefined : "the console is starting";
  }

  /** To be called regularly while the agent runs. */
  async askManager({ nodeKeyFile }: PodIdentity): Promise<void> {
    const process = this.#process;
    const isReady = process !== undefined && process === this.#readyProcess;
    if (this.#isAsking || (isReady && this.#isIntroduced && !keepsState(this.#settings.pod.component))) return;
    if (performance.now() - this.#askedAtMs < (isReady ? READY_POLL_MS : UNREADY_POLL_MS)) return;
    this.#isAsking = true;
    try {
      const pin = trustedPins(this.#settings.data, this.#settings.pod.name);
      const checkIn = { pin, nodeKeyPem: readFileSync(nodeKeyFile, "utf8"), serial: "" };
      const introduce = () => checkInAt(this.#managers, { ...checkIn, credential: credentialOf(this.#settings) });
      const introduced = this.#isIntroduced ? undefined : await introduce().catch(() => undefined);
      this.#isIntroduced ||= introduced !== undefined;
      const { readyProcess, manager } = introduced ?? (await checkInAt(this.#managers, checkIn));
      this.#readyProcess = readyProcess;
      const all = managersOf(this.#settings);
      this.#managers = [...all.splice(serverNumber(manager) - 1, 1), ...all];
    } catch (error) {
      // The agent logs why no manager answers.
      if (!(error instanceof JoinRefusal)) throw error;
    } finally {
      this.#askedAtMs = performance.now();
      this.#isAsking = false;
    }
  }
}
