/** The idempotency keys of administrative changes. The caller encrypts what is stored under them. */
import { isEqual } from "./audit/audit-chain.ts";
import { Repository } from "./repository.ts";

export interface IdempotencyKeyId {
  readonly actor: string;
  readonly keyHash: string;
}

type Bytes = Uint8Array<ArrayBuffer>;

export class IdempotencyKeyRepository extends Repository {
  /**
   * Takes the key, or returns what is stored under it. It can be repeated: a row with the same bytes is this claim.
   * @param kept the keys before `since` are removed, and the actor's oldest beyond `countMax`
   */
  async claim(
    id: IdempotencyKeyId,
    sealed: Bytes,
    at: Date,
    kept: { readonly since: Date; readonly countMax: number },
  ): Promise<Bytes | undefined> {
    const keys = this.client.idempotencyKey;
    const { actor } = id;
    const tooOld = await keys.findFirst({ where: { actor }, orderBy: { at: "desc" }, skip: kept.countMax });
    const surplus = tooOld ? [{ actor, at: { lte: tooOld.at } }] : [];
    await keys.deleteMany({ where: { OR: [{ at: { lt: kept.since } }, ...surplus] } });
    const { count } = await keys.createMany({ data: [{ ...id, at, sealed }], skipDuplicates: true });
    if (count === 1) return undefined;
    const stored = await keys.findUniqueOrThrow({ where: { actor_keyHash: id } });
    return isEqual(stored.sealed, sealed) ? undefined : stored.sealed;
  }

  async update(id: IdempotencyKeyId, sealed: Bytes): Promise<void> {
    await this.client.idempotencyKey.updateMany({ where: id, data: { sealed } });
  }
}
