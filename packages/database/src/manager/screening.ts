/**
 * The regulator's screening rules as users view and edit them: blocked hosts and signatures of malformed requests. The
 * regulator holds its own copy; these rows store and display users' decisions.
 */
import type { BlockedHost, Signature } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { indexedLengthMax, storableJson, storableText } from "./storable.ts";

export interface NewBlock {
  readonly id: string;
  readonly kind: "principal" | "address";
  readonly value: string;
  readonly reason: string;
  readonly requestId: string | null;
  readonly at: Date;
  readonly expiresAt: Date | null;
}

export type SignatureMode = "off" | "shadow" | "enforce";

export interface NewSignature {
  readonly id: string;
  readonly operation: string;
  /** The match pattern, as plain data. */
  readonly pattern: unknown;
  readonly mode: SignatureMode;
  readonly requestId: string | null;
  readonly createdBy: string;
  readonly createdAt: Date;
  readonly expiresAt: Date | null;
}

export class ScreeningRepository extends Repository {
  /** A value may have several blocks at once, each with its own reason. */
  async block(block: NewBlock): Promise<BlockedHost> {
    return this.client.blockedHost.create({
      data: { ...block, value: storableText(block.value, indexedLengthMax), reason: storableText(block.reason) },
    });
  }

  /** Blocks in effect at `now`, newest first. */
  async activeBlocks(now: Date): Promise<BlockedHost[]> {
    return this.client.blockedHost.findMany({
      where: { liftedAt: null, OR: [{ expiresAt: null }, { expiresAt: { gt: now } }] },
      orderBy: { at: "desc" },
    });
  }

  /** Lifts every block of the value at once, or only the one that a request caused; returns them. */
  async liftBlocks(
    kind: NewBlock["kind"],
    value: string,
    by: string,
    at: Date,
    requestId?: string,
  ): Promise<BlockedHost[]> {
    const where = { kind, value, liftedAt: null, ...(requestId === undefined ? {} : { requestId }) };
    return this.client.blockedHost.updateManyAndReturn({ where, data: { liftedAt: at, liftedBy: by } });
  }

  /** Lifts the manual blocks of the value that were created before `at`. */
  async liftOrdered(kind: NewBlock["kind"], value: string, at: Date): Promise<void> {
    await this.client.blockedHost.updateMany({
      where: { kind, value, liftedAt: null, requestId: null, at: { lt: at } },
      data: { liftedAt: at, liftedBy: "a later order" },
    });
  }

  /** Lifts what a quarantined request caused, when it was released; returns the lifted blocks. */
  async liftBlocksOf(requestId: string, by: string, at: Date): Promise<BlockedHost[]> {
    const data = { liftedAt: at, liftedBy: by };
    return this.client.blockedHost.updateManyAndReturn({ where: { requestId, liftedAt: null }, data });
  }

  /**
   * Equal patterns have the same id. An active signature is left unchanged; one that was revoked before `createdAt` has
   * been learned again and is reactivated. Returns false if nothing changed (a duplicate report).
   */
  async addSignature(signature: NewSignature): Promise<boolean> {
    const { id, ...rest } = signature;
    const data = { ...rest, pattern: storableJson(signature.pattern) };
    const added = await this.client.signature.createMany({ data: [{ ...data, id }], skipDuplicates: true });
    if (added.count === 1) return true;
    const { count } = await this.client.signature.updateMany({
      where: { id, revokedAt: { lte: signature.createdAt } },
      data: { ...data, revokedAt: null },
    });
    return count === 1;
  }

  /** Newest first, revoked ones left out; with how many requests each has stopped. */
  async signatures(): Promise<(Signature & { readonly stopped: number })[]> {
    const standing = await this.client.signature.findMany({
      where: { revokedAt: null },
      orderBy: { createdAt: "desc" },
    });
    const stopped = await this.client.quarantinedRequest.groupBy({
      by: ["signatureId"],
      where: { signatureId: { in: standing.map(({ id }) => id) } },
      _count: { _all: true },
    });
    const counts = new Map(stopped.map(({ signatureId, _count }) => [signatureId, _count._all]));
    return standing.map((signature) => ({ ...signature, stopped: counts.get(signature.id) ?? 0 }));
  }

  async revokeSignatures(ids: readonly string[], at: Date): Promise<void> {
    await this.client.signature.updateMany({
      where: { id: { in: [...ids] }, revokedAt: null },
      data: { revokedAt: at },
    });
  }

  /** Revokes what was learned from a request, when it was released; returns the revoked signatures. */
  async revokeSignaturesOf(requestId: string, at: Date): Promise<Signature[]> {
    const where = { requestId, revokedAt: null };
    return this.client.signature.updateManyAndReturn({ where, data: { revokedAt: at } });
  }
}
