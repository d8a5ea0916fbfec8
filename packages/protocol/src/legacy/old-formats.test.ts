import { type ChangeRecord, decodeLaidOut, encodeLaidOut, type ToStateReplica } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import type { MasterCommand } from "../state-master/commands.ts";
import { MasterContext } from "../state-master/context.ts";
import { convertCore, convertMetadata } from "../state-master/former-checkpoint.ts";
import { packBlocks, packJson } from "../state-master/metadata/checkpoint-blocks.ts";
import { unpackMetadata } from "../state-master/metadata/metadata-checkpoint.ts";
import { MetadataRun, opening } from "../state-master/metadata/metadata.test-support.ts";
import { digestMetadata } from "../state-master/metadata/metadata.ts";
import { memorySpace } from "../state-master/metadata/table-space.ts";
import { acceptedBy, ReportCollector } from "../state-master/primary/report-collector.ts";
import { RowBacklog } from "../state-master/row-backlog.ts";
import { checkList } from "../state-master/settlement/settlement-list.ts";
import { Member } from "../state-replica/member.test-support.ts";
import { isSameState } from "../state-replica/recovery/checkpoint.ts";
import { nodeHasher } from "../testing/hasher.test-support.ts";
import { digestOf, MASTERS, MEMBERS, order, slot, summaryOf, ToyHolder } from "../testing/toy.test-support.ts";
import { openSummary } from "../well-formed.ts";
import { oldFormats } from "./fixtures.test-support.ts";

const { changes, journal, slots, metadata } = oldFormats;
const pending = changes.slice(2);
/** The last slot that the replica has applied. */
const APPLIED = 5;

function oldMember(name: string, length = journal.length): Member {
  const member = new Member(name);
  member.journal.splice(0, Number.POSITIVE_INFINITY, ...journal.slice(0, length));
  member.restart();
  member.key();
  member.through = APPLIED;
  return member;
}

function expectOldEffects(run: MetadataRun): void {
  for (const { commands, applied, digest } of slots.slice(run.slot)) {
    // As text, because the order of the fields shows in the databases' rows.
    expect(JSON.stringify(run.apply(...commands))).toBe(JSON.stringify(applied));
    expect(digestMetadata(run.state)).toBe(digest);
  }
}

describe("from before batches", () => {
  it("a change keeps its digest, also through its summary and on the way to another member", () => {
    for (const { record, digest } of changes) {
      expect(digestOf(record)).toBe(digest);
      expect(openSummary(nodeHasher, summaryOf(record).bytes)?.digest).toBe(digest);
      const message = { kind: "changes", batches: [[record]] } as const;
      expect(decodeLaidOut(encodeLaidOut(message) as Uint8Array)).toEqual(message);
    }
  });

  it("commands give the same decisions, versions, C2 and metadata", () => expectOldEffects(new MetadataRun()));

  it("the masters' metadata with survivors is converted, and continues as it did", () => {
    const run = new MetadataRun();
    const space = memorySpace();
    run.state = unpackMetadata(nodeHasher, convertMetadata(nodeHasher, metadata.blocks, space), space);
    run.slot = metadata.slot;
    expect([...run.state.survivors.keys()]).toEqual(pending.map(({ digest }) => digest));
    expectOldEffects(run);
  });

  it("a master's checkpoint keeps the rows that its database lacked", () => {
    const rows = slots.map(({ applied: { decisions, ...written } }, slot) => ({ slot, decisions, rows: written }));
    const former = { applied: metadata.slot, rows: { after: 0, last: rows.length, rows } };
    const core = convertCore(nodeHasher, packBlocks([packJson(former), ...metadata.blocks]), memorySpace());
    expect(rows.flatMap((row) => row.rows.versions)).not.toEqual([]);
    expect(core && new RowBacklog(true).load(core.rows)).toEqual(rows);
  });

  it("a replica's journal fills a store, whose checkpoint gives the same state", () => {
    const member = oldMember(MEMBERS[2]);
    const replayed = member.checkpoint();
    member.restartFrom(replayed);
    expect(isSameState(member.checkpoint(), replayed)).toBe(true);
    expect(member.core.cluster(1)).toMatchObject({ verifiedHead: changes[1]?.digest, tip: changes[3]?.digest });
  });
});

/** Passes the members' tests, and returns the command that their reports justify. */
function verification(run: MetadataRun, members: readonly Member[]): MasterCommand {
  const collector = new ReportCollector(new MasterContext(run.state, () => 0));
  for (const member of members) {
    for (const { test } of member.tests()) member.tested(test);
    member.wait(80);
    for (const report of member.sent("state-master", "report"))
      collector.take({ component: "state-replica", server: member.name }, report);
    member.clear();
  }
  const accepted = [...collector.all()].flatMap((candidate) => {
    const testers = acceptedBy(run.state, candidate);
    return testers ? [{ change: candidate.change.logged, testers }] : [];
  });
  return { kind: "verify", changes: accepted };
}

it("pending changes from before batches are settled, fetched and verified with the same C2, and batches build on them", () => {
  const run = new MetadataRun();
  for (const { commands } of slots.slice(0, APPLIED)) run.apply(...commands);
  const [holding, lacking] = [oldMember(MEMBERS[0]), oldMember(MEMBERS[1], -pending.length)];
  const members = [holding, lacking];
  const decide = (command: MasterCommand) => {
    const applied = run.apply(command);
    for (const member of members) member.decide(slot(run.slot, ...applied.decisions));
    return applied;
  };
  decide(opening(run.slot));
  const epoch = run.slot;
  holding.receive(MASTERS[0], { kind: "promise", epoch, clusters: [{ from: 0, to: 1023 }] });
  const list = checkList(nodeHasher, () => true, holding.sent("state-master", "promised")[0]?.undecided ?? []);
  const survivors = list.kind === "list" ? list.changes.map(({ logged }) => logged) : [];
  decide({ kind: "settle", epoch, asOf: run.slot, survivors, voided: [] });
  for (const question of lacking.sent("state-replica", "fetchChanges")) holding.receive(lacking.name, question);
  for (const answer of holding.sent("state-replica", "changes"))
    lacking.receive(holding.name, decodeLaidOut(encodeLaidOut(answer) as Uint8Array) as ToStateReplica);

  const { object, number, epoch: written, c1 } = slots.at(-1)?.applied.versions.at(-1) ?? expect.unreachable();
  const parent = { number, epoch: written, c1 };
  const next: ChangeRecord = {
    ...new ToyHolder().change(order({ to: 2, amount: 1 }, { operation: "deposit", epoch }), {}),
    reads: [{ object, ...parent }],
    writes: [{ object, number: number + 1, epoch, parent, bytes: "106" }],
  };
  for (const member of members) member.change(next);
  expect(members.map(({ core }) => core.heldCount)).toEqual([1, 1]);

  const { versions } = decide(verification(run, members));
  const checksums = (rows: typeof versions = []) => rows.map(({ changeDigest, c1, c2 }) => [changeDigest, c1, c2]);
  expect(checksums(versions)).toEqual(checksums(slots.at(-1)?.applied.versions));
  expect(decide(verification(run, members)).versions).toMatchObject([{ object, number: number + 1, parent }]);
  expect(members.map(({ core }) => core.undecidedCount)).toEqual([0, 0]);
});
