/** Releases that await a second person. Each request's row holds what was asked, so an expiry or a rejection ends that too. */
import type { QuarantineState } from "@redoubt/shared";
import type { QuarantineRow } from "../quarantine.ts";
import { Repository } from "../repository.ts";
import { storableJson } from "../storable.ts";

export class ReleaseApprovalRepository extends Repository {
  /** Marks those of the requests that are still open as awaiting approval. The note says what was asked. */
  ask(requestIds: readonly string[], note: { at: Date; by: string; text: string }): Promise<string[]> {
    return this.#move(requestIds, ["new", "claimed"], "waiting-second", note.by, note);
  }

  /** Returns requests that await approval to the review. */
  drop(requestIds: readonly string[], note: { at: Date; by: string; text: string }): Promise<string[]> {
    return this.#move(requestIds, ["waiting-second"], "new", null, note);
  }

  async #move(
    requestIds: readonly string[],
    from: readonly QuarantineState[],
    to: QuarantineState,
    askedBy: string | null,
    note: object,
  ): Promise<string[]> {
    const moved = await this.client.$queryRaw<{ requestId: string }[]>`
      UPDATE "QuarantinedRequest"
         SET "state" = ${to}, "releaseRequestedBy" = ${askedBy}, "notes" = "notes" || ${JSON.stringify([storableJson(note)])}::jsonb
       WHERE "requestId" = ANY(${[...requestIds]}::text[]) AND "state" = ANY(${[...from]}::text[])
      RETURNING "requestId"`;
    return moved.map(({ requestId }) => requestId);
  }

  /** The oldest requests that await approval, or those among the given ones. */
  waiting(limit: number, among?: readonly string[]): Promise<Omit<QuarantineRow, "detail">[]> {
    return this.client.quarantinedRequest.findMany({
      where: { state: "waiting-second", ...(among && { requestId: { in: [...among] } }) },
      orderBy: [{ at: "asc" }, { requestId: "asc" }],
      take: limit,
      omit: { payload: true, detail: true },
    });
  }
}
