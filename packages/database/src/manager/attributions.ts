/** Fault attributions: who caused which failed request, with the evidence. Rows are written once and never changed. */
import type { Attribution } from "@redoubt/shared";
import { Repository } from "./repository.ts";
import { storableJson, storableText } from "./storable.ts";

export interface AttributionRow {
  readonly requestId: string;
  readonly guilty: string;
  readonly servers: unknown;
  readonly check: string;
  readonly detail: string;
  readonly evidence: unknown;
  readonly at: Date;
}

const PER_REQUEST_MAX = 64;

export class AttributionRepository extends Repository {
  /** Idempotent by `id`. */
  async add(id: string, attribution: Attribution, at: Date): Promise<void> {
    const { requestId, guilty, servers, check, detail, evidence } = attribution;
    const row = {
      id,
      requestId,
      guilty,
      servers: storableJson(servers),
      check: storableText(check),
      detail: storableText(detail),
      evidence: storableJson(evidence),
      at,
    };
    await this.client.attribution.createMany({ data: [row], skipDuplicates: true });
  }

  /** Oldest first. */
  async of(requestId: string): Promise<readonly AttributionRow[]> {
    return this.ofRequests([requestId]);
  }

  /** Of several requests, oldest first. */
  async ofRequests(requestIds: readonly string[]): Promise<readonly AttributionRow[]> {
    return this.client.attribution.findMany({
      where: { requestId: { in: [...requestIds] } },
      orderBy: { at: "asc" },
      take: PER_REQUEST_MAX * requestIds.length,
      select: { requestId: true, guilty: true, servers: true, check: true, detail: true, evidence: true, at: true },
    });
  }
}
