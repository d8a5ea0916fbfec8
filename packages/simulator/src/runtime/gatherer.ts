/**
 * The driver's part in fetching a joined replica's history (`state-replica/joining/history.ts`). The gatherer is a process of its own that
 * lives and dies with its replica. When it is done, its journal and the replica's later records replace the replica's.
 */
import {
  concernsGatherer,
  type MissingHistory,
  type SendEffect,
  isSentForGatherer,
  type StateReplica,
  substituteRecord,
} from "@redoubt/protocol";
import type { AnyMessage } from "@redoubt/shared";
import type { SeededRandom } from "../random.ts";
import type { Host, HostDependencies, HostPlan } from "./host.ts";

const POLL_MS = 40;

type CreateHost = (plan: HostPlan, dependencies: HostDependencies, random: SeededRandom) => Host;

const replicaOf = ({ core }: Host): StateReplica => core as unknown as StateReplica;

export class Gatherer {
  /** Journals that it has completed. */
  completed = 0;
  /** While set, no history is fetched. */
  isSuspended = false;
  readonly #replica: Host;
  readonly #dependencies: HostDependencies;
  readonly #create: (missing: MissingHistory) => Host;
  #job: { readonly name: string; readonly host: Host } | undefined;

  constructor(replica: Host, plan: HostPlan, dependencies: HostDependencies, random: SeededRandom, create: CreateHost) {
    this.#replica = replica;
    this.#dependencies = dependencies;
    const send = (_from: Host, effect: SendEffect): void => {
      if (isSentForGatherer(effect.message)) dependencies.send(replica, effect);
    };
    const { createGatherer, isSameState: _, ...common } = plan;
    this.#create = (missing) =>
      create(
        { ...common, create: (_life, rows) => (createGatherer as NonNullable<typeof createGatherer>)(missing, rows) },
        { ...dependencies, send, perform: () => undefined },
        random.fork(`gatherer of ${missing.identity}`),
      );
  }

  /** Call after each start of the replica. */
  started(): void {
    const { life } = this.#replica;
    const poll = (): void => {
      if (this.#replica.life !== life || !this.#replica.running) return;
      this.#dependencies.later(POLL_MS, poll);
      this.#run();
    };
    this.#dependencies.later(POLL_MS, poll);
  }

  crash(how: "killed" | "power-cut"): void {
    if (this.#job?.host.running) this.#job.host.crash(how);
  }

  deliver(input: { readonly kind: string; readonly message?: AnyMessage }): void {
    if (input.message && concernsGatherer(input.message)) this.#job?.host.deliver(input);
  }

  #run(): void {
    const { missingHistory: missing, mayGather } = replicaOf(this.#replica);
    const name = `${missing?.identity} ${missing?.through}`;
    if (this.#job && this.#job.name !== name) {
      this.crash("killed");
      this.#job = undefined;
    }
    if (!missing || !mayGather || this.isSuspended) return;
    this.#job ??= { name, host: this.#create(missing) };
    const { host } = this.#job;
    if (!host.running) host.start();
    else if (replicaOf(host).appliedThrough >= missing.through && host.isIdle) this.#replace(host, missing);
  }

  #replace(gatherer: Host, missing: MissingHistory): void {
    const replica = this.#replica;
    const { disk } = replica;
    const numbers = () => [...disk.records.keys()].slice(missing.firstRecord);
    const recordAt = (number: number): unknown => substituteRecord(missing, number) ?? disk.read(number);
    // A corrupt record waits for the scrub.
    if (!numbers().every(recordAt)) return;
    replica.crash("killed");
    disk.copy([...gatherer.disk.records, ...numbers().map(recordAt)]);
    disk.shelf.adopt(gatherer.disk.shelf);
    this.#job = undefined;
    this.completed += 1;
    replica.start();
  }
}
