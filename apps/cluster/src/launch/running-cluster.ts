/** The launcher's calls to the configuration manager of a running cluster. */
import { readFileSync } from "node:fs";
import { ProgressWatch } from "@redoubt/shared";
import type { ClusterStatus } from "../configuration-manager/overview/summary/types.ts";
import type { ServerAge } from "../configuration-manager/cluster/rejuvenation/types.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { portsOf } from "../runtime/ports.ts";

const ANSWER_LIMIT_MS = 10_000;

export class RunningCluster {
  readonly #data: string;
  readonly #url: string;

  constructor(data: string, { portBase }: ClusterFile) {
    this.#data = data;
    this.#url = `http://127.0.0.1:${portsOf(portBase).administration}/trpc`;
  }

  /** When each server's process started. */
  ages(): Promise<readonly ServerAge[]> {
    return this.#ask("servers.ages");
  }

  status(): Promise<ClusterStatus> {
    return this.#ask("cluster.status");
  }

  watchProgress(print: (line: string) => void): ProgressWatch {
    return new ProgressWatch(() => this.status(), print);
  }

  /** Restarts these servers one at a time, each when it can be spared, without starting surge replicas. */
  async renew(servers: readonly string[], reason: string): Promise<void> {
    await this.#ask("servers.renew", { servers, standIns: false, reason });
  }

  async #ask<Answer>(procedure: string, input?: object): Promise<Answer> {
    const token = readFileSync(dataLayout(this.#data).adminToken, "utf8").trim();
    const response = await fetch(`${this.#url}/${procedure}`, {
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      signal: AbortSignal.timeout(ANSWER_LIMIT_MS),
      ...(input && { method: "POST", body: JSON.stringify({ json: input }) }),
    });
    const { result, error } = (await response.json()) as {
      result?: { data: { json: Answer } };
      error?: { json?: { message?: string } };
    };
    if (!result)
      throw new Error(
        `the configuration manager answers ${procedure} with ${response.status}: ${error?.json?.message ?? "no reason given"}`,
      );
    return result.data.json;
  }
}
