/**
 * The tour of the example bank. Its requests come from ordinary clients through the client API, and its rule and its crash
 * are those that an administrator could order.
 */
import { type Client, createClient, type Outcome, runLoad } from "@redoubt/client";
import { SIMULATED_CRASH } from "@redoubt/protocol";
import { z } from "zod";
import { LOCAL } from "../../../runtime/configuration/listener-settings.ts";
import { portsOf } from "../../../runtime/ports.ts";
import type { Clients } from "../../access/clients/clients.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { Servers } from "../../cluster/servers/servers.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { Rules } from "../../quarantine/rules/rules.ts";
import { ruleDefinitionSchema } from "../../quarantine/rules/types.ts";
import { awaitListed } from "../setup/drill.ts";
import { EXPLOIT, LARGE_CENTS, largeTransfer, sampleRequest } from "./bank-requests.ts";
import { type TourState, type TourStep, tourSteps } from "./types.ts";

const SETTING = "tour";
const REQUESTS_PER_SECOND = 10;
/** The tour's sample traffic ends after this time. @limit Administration */
const SAMPLE_TRAFFIC_MS = 10 * 60_000;
const IN_FLIGHT_MAX = 50;
const ANSWER_MS = 60_000;
const DOWN_MS = 20_000;
/** With a grace period, a new key leaves the client's held requests releasable. */
const OLD_KEY_MS = 60_000;

const progressSchema = z.object({ done: z.array(z.enum(tourSteps)), isHidden: z.boolean() });
type Progress = z.infer<typeof progressSchema>;

const holdRule = ruleDefinitionSchema.parse({
  name: "tour-large-transfers",
  description: "Added by the tour. Holds its large transfers for review.",
  expression: `operation == "transfer" && input.amount > ${LARGE_CENTS} && client.startsWith("tour-")`,
  action: "hold",
  mode: "enforce",
});

export interface TourParts extends BaseParts<"server" | "cluster" | "database" | "registry"> {
  readonly clients: Pick<Clients, "list" | "add" | "rotate">;
  readonly rules: Pick<Rules, "list" | "save">;
}

export class Tour {
  readonly #parts: TourParts;
  readonly #servers: Pick<Servers, "end" | "start">;
  #traffic: AbortController | undefined;
  #crashed: string | undefined;
  #isUndoneOnStop = false;

  constructor(parts: TourParts, servers: Pick<Servers, "end" | "start">) {
    this.#parts = parts;
    this.#servers = servers;
  }

  #undoOnStop(): void {
    if (this.#isUndoneOnStop) return;
    this.#isUndoneOnStop = true;
    this.#parts.server.onStop(async () => {
      this.stopTraffic();
      await this.#restart();
    });
  }

  async show(): Promise<TourState> {
    return { ...(await this.#progress()), hasTraffic: this.#traffic !== undefined };
  }

  async hide(isHidden: boolean, actor: Actor): Promise<void> {
    await this.#save({ ...(await this.#progress()), isHidden }, actor);
  }

  /** Resolves once the bank has answered the first request. */
  async startTraffic(actor: Actor): Promise<void> {
    if (this.#traffic !== undefined) return;
    const traffic = new AbortController();
    this.#traffic = traffic;
    this.#undoOnStop();
    let client: Client | undefined;
    const end = (): void => {
      client?.close();
      if (this.#traffic === traffic) this.#traffic = undefined;
    };
    try {
      client = await this.#client("tour-shop", actor);
      requestIdOf(await client.call("balance", { customer: 1 }), 200, "The first request");
    } catch (error) {
      end();
      throw error;
    }
    void runLoad({
      kind: "open",
      ratePerSecond: REQUESTS_PER_SECOND,
      underWayMax: IN_FLIGHT_MAX,
      clients: [client],
      durationMs: SAMPLE_TRAFFIC_MS,
      deadlineMs: ANSWER_MS,
      makeOperation: sampleRequest,
      signal: traffic.signal,
    }).then(end, end);
    await this.#note("traffic", actor);
  }

  stopTraffic(): void {
    this.#traffic?.abort();
    this.#traffic = undefined;
  }

  async sendExploit(actor: Actor): Promise<{ requestId: string }> {
    const client = await this.#client("tour-mallory", actor, true);
    const outcome = await client.callText("import-statement", EXPLOIT, { deadlineMs: ANSWER_MS }).finally(client.close);
    return this.#reviewable("exploit", requestIdOf(outcome, 403, "The exploit"), actor);
  }

  async holdTransfer(actor: Actor): Promise<{ requestId: string }> {
    const { rules } = this.#parts;
    const existing = (await rules.list()).rules.find(({ name }) => name === holdRule.name);
    await rules.save({ rule: holdRule, revision: existing?.revision ?? null, skipBacktest: true }, actor);
    const client = await this.#client("tour-treasury", actor);
    const outcome = await client.call("transfer", largeTransfer(), { deadlineMs: ANSWER_MS }).finally(client.close);
    return this.#reviewable("hold", requestIdOf(outcome, 202, "The transfer"), actor);
  }

  /** Kills a replica, unless the cluster cannot spare one, and starts it again a little later. */
  async crashReplica(actor: Actor): Promise<{ server: string }> {
    const server = this.#parts.registry.of("state-replica").findLast(({ state }) => state === "up")?.server;
    if (this.#crashed !== undefined) throw new AdministrationError("refused", `${this.#crashed} is still down.`);
    if (server === undefined) throw new AdministrationError("refused", "No replica is running.");
    this.#crashed = server;
    this.#undoOnStop();
    try {
      await this.#servers.end(
        { server, kill: true, force: false },
        { ...actor, name: SIMULATED_CRASH, via: "console" },
      );
    } catch (error) {
      this.#crashed = undefined;
      throw error;
    }
    setTimeout(() => void this.#restart(), DOWN_MS).unref();
    await this.#note("crash", actor);
    return { server };
  }

  async #restart(): Promise<void> {
    const server = this.#crashed;
    this.#crashed = undefined;
    // It may have been removed meanwhile.
    if (server !== undefined) await this.#servers.start(server).catch(() => undefined);
  }

  /**
   * The first of `base`, `base-2`, … that is neither blocked nor revoked, with a new key.
   * @param hasOwnAddress the cluster's own addresses are never blocked, so an attacker needs another loopback address
   */
  async #client(base: string, actor: Actor, hasOwnAddress = false): Promise<Client> {
    const { clients, cluster } = this.#parts;
    const known = new Map((await clients.list()).map((account) => [account.client, account]));
    for (let number = 1; ; number++) {
      const name = number === 1 ? base : `${base}-${number}`;
      const account = known.get(name);
      if (account && (account.blocked || account.revokedAt !== null)) continue;
      const { key } = await (account ? clients.rotate(name, OLD_KEY_MS, actor) : clients.add(name, [], actor));
      const hasLoopbacks = cluster.nodes[0]?.address !== LOCAL;
      const source = hasOwnAddress && hasLoopbacks && { localAddress: `127.66.0.${((number - 1) % 254) + 1}` };
      return createClient({ url: `http://${LOCAL}:${portsOf(cluster.portBase).clientApi}`, key, ...source });
    }
  }

  async #reviewable(step: TourStep, requestId: string, actor: Actor): Promise<{ requestId: string }> {
    await awaitListed(this.#parts.database, requestId);
    await this.#note(step, actor);
    return { requestId };
  }

  async #note(step: TourStep, actor: Actor): Promise<void> {
    const progress = await this.#progress();
    if (!progress.done.includes(step)) await this.#save({ ...progress, done: [...progress.done, step] }, actor);
  }

  async #progress(): Promise<Progress> {
    const stored = await this.#parts.database.answering((store) => store.settings.get(SETTING));
    return progressSchema.safeParse(stored).data ?? { done: [], isHidden: false };
  }

  #save(progress: Progress, { name }: Actor): Promise<void> {
    return this.#parts.database.answering((store) => store.settings.set(SETTING, progress, name, new Date()));
  }
}

/** Throws unless the request got the expected status. */
function requestIdOf(outcome: Outcome, status: number, what: string): string {
  if (outcome.kind === "no-answer")
    throw new AdministrationError("unavailable", `${what} got no answer: ${outcome.reason}`);
  const { requestId = outcome.requestId, title = "" } = Object(outcome.body) as { requestId?: string; title?: string };
  if (outcome.status === status && requestId !== undefined) return requestId;
  throw new AdministrationError("unavailable", `${what} got an unexpected answer: ${outcome.status} ${title}`);
}
