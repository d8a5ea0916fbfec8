/** Basic profile: this replica's votes on a change to the acceptance test servers. */
import type { ServerName } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { faultsToleratedBy, weakQuorum } from "../../quorum.ts";
import type { Replica, Step } from "../context.ts";
import { withRecords } from "../storage/record-reads.ts";
import type { StoredBatch } from "../storage/stored-batch.ts";
import { secretsIn } from "./screening.ts";

export function sendMemberAnswers(replica: Replica, step: Step, batch: StoredBatch): void {
  const { profile, testers } = batch.summary.terms;
  if (profile !== "basic") return;
  // Of the 2a+1 designated servers, a+1 suffice while they agree. Otherwise the regulator asks for more.
  for (const tester of testers.slice(0, weakQuorum(faultsToleratedBy(testers.length))))
    sendMemberAnswer(replica, step, batch, tester, false);
}

/** Those servers know no secrets and see no fetches, so the vote says what this member has found, unless it has cleared the batch. */
export function sendMemberAnswer(
  replica: Replica,
  step: Step,
  { digest, records: [record], summary, place }: StoredBatch,
  server: ServerName,
  isAudit: boolean,
): void {
  withRecords(replica, step, (later, needs) => {
    const secrets = place?.isCleared ? [] : secretsIn(replica, record, needs);
    if (!secrets) return;
    const log = !place?.isCleared && replica.accesses.of(record.ticket.body);
    put(
      later,
      send("acceptance-test-server", server, {
        kind: "memberAnswer",
        summary: summary.bytes,
        changeDigest: digest,
        ...(log && { accesses: log.accesses }),
        ...(secrets.length > 0 && { secrets }),
        ...(isAudit && { audit: true }),
      }),
    );
  });
}
