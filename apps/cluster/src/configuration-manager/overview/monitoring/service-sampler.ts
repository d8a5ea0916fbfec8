/** Takes samples of the service from what the manager knows: the servers' reports and the regulator's counters. */
import type { GroupSample, ServerComponent, ServiceSample } from "@redoubt/protocol";
import { SERVER_COMPONENTS } from "@redoubt/shared";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ServerView } from "../../membership/views.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";

export interface SamplerParts {
  readonly registry: Pick<Registry, "of" | "server">;
  readonly degrees: Pick<Degrees, "statusOf" | "faultsToleratedMeanwhile"> & {
    readonly surge: Pick<Degrees["surge"], "has">;
  };
  readonly regulator: Pick<RegulatorLink, "name">;
}

/** A suspect server is only late. A state that is merely remembered from before this manager started does not count. */
const isWorking = ({ state, health, diskFault }: ServerView): boolean =>
  (state === "up" || state === "suspect") &&
  health !== undefined &&
  health.role !== "learner" &&
  health.condition === undefined &&
  diskFault === undefined;

interface Totals {
  readonly server: string;
  readonly succeeded: number;
  readonly failed: number;
}

/** A restarted regulator counts from 0. */
const increase = (before: number, now: number): number => (now < before ? now : now - before);

export class ServiceSampler {
  readonly #parts: SamplerParts;
  #totals: Totals | undefined;

  constructor(parts: SamplerParts) {
    this.#parts = parts;
  }

  /** The regulator that admits requests, if any. */
  get primary(): ServerView | undefined {
    const { registry, regulator } = this.#parts;
    const view = registry.server(regulator.name);
    return view !== undefined && isWorking(view) && view.health?.role === "primary" ? view : undefined;
  }

  /** The present state, without requests. */
  current(): ServiceSample {
    const { primary } = this;
    const { belowQuorum = 0, stalledMs = 0 } = primary?.health?.counters ?? {};
    return {
      groups: SERVER_COMPONENTS.flatMap((component) => this.#group(component)),
      hasPrimary: primary !== undefined,
      isBelowQuorum: belowQuorum > 0,
      neededReplicas: primary?.health?.operations?.neededReplicas ?? [],
      stalledMs,
      succeeded: 0,
      failed: 0,
    };
  }

  /** With the requests since the previous call. */
  next(): ServiceSample {
    const { registry, regulator } = this.#parts;
    const counters = registry.server(regulator.name)?.health?.counters;
    if (counters === undefined) return this.current();
    // The same server errors as in the charts. The core's own count includes the 503s that an attacker can cause at will.
    const { released = 0, replayed = 0, "responses.serverErrors": failed = 0 } = counters;
    const totals = { server: regulator.name, succeeded: released + replayed, failed };
    const before = this.#totals?.server === totals.server ? this.#totals : totals;
    this.#totals = totals;
    return {
      ...this.current(),
      succeeded: increase(before.succeeded, totals.succeeded),
      failed: increase(before.failed, totals.failed),
    };
  }

  /** None for acceptance tests that run inside the replicas. */
  #group(component: ServerComponent): GroupSample[] {
    const { registry, degrees } = this.#parts;
    const servers = registry.of(component);
    if (servers.length === 0) return [];
    const { quorum, faultsToleratedByDesign } = degrees.statusOf(component);
    const missing = servers.filter((view) => !isWorking(view)).map(({ server }) => server);
    // Temporary servers add a tolerated fault so that one server can be restarted.
    const added = degrees.surge.has(component) ? 1 : 0;
    const working = servers.length - missing.length;
    const unready = servers.flatMap((view) =>
      isWorking(view) && view.unready ? { server: view.server, cause: view.unready } : [],
    );
    const expected = Math.min(faultsToleratedByDesign - added, degrees.faultsToleratedMeanwhile(component));
    return [{ component, working, missing, unready, quorum, faultsToleratedByDesign: expected }];
  }
}
