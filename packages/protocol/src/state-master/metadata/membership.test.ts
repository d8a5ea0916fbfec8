import type { Decision, ServerName, Slot } from "@redoubt/shared";
import { beforeEach, describe, expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { HOLDER } from "../changes.test-support.ts";
import type { MasterCommand } from "../commands.ts";
import { isEvicted, isOfMember } from "./membership.ts";
import { applyCommand } from "./metadata.ts";
import { type Applied, createMetadataState, type MetadataState } from "./metadata-state.ts";

const [ONE, TWO, THREE, FOUR, FIVE] = [1, 2, 3, 4, 5].map((number) => `state-replica-${number}`) as [
  string,
  string,
  string,
  string,
  string,
];
const ALL = [ONE, TWO, THREE];

let state: MetadataState;
let slot: Slot;
beforeEach(() => {
  state = createMetadataState(nodeHasher);
  slot = 0;
});

function apply(...commands: MasterCommand[]): Decision[] {
  slot += 1;
  const applied: Applied = { decisions: [], versions: [], dead: [] };
  for (const command of commands) applyCommand(state, command, slot, applied);
  return applied.decisions;
}

const terms = () => state.clusters[0]?.opened ?? { members: [], faultsTolerated: 0, vacant: 0, epoch: 0 };

/** Opens and settles an epoch for these members; returns the actual members. */
function open(members: readonly ServerName[], faultsTolerated = 1): readonly ServerName[] {
  const epochMax = terms().epoch;
  apply({
    kind: "openEpoch",
    clusters: [{ from: 0, to: 0 }],
    epochMax,
    holder: HOLDER,
    members,
    faultsTolerated,
    invalid: [],
  });
  const { epoch } = terms();
  apply({ kind: "settle", epoch, asOf: slot, survivors: [], voided: [] });
  return terms().members;
}
const identify = (server: ServerName, identity: string) => apply({ kind: "identify", server, identity });
const admit = (server: ServerName, identity: string) => apply({ kind: "admit", server, identity });

describe("the members of a new epoch", () => {
  test("are the wanted ones in the first epoch", () => {
    expect(open(ALL)).toEqual(ALL);
    expect(terms().vacant).toBe(0);
  });

  test("exclude a member whose journal identity has changed", () => {
    for (const server of ALL) identify(server, `${server} first`);
    open(ALL);
    identify(TWO, "second");
    expect(open(ALL)).toEqual([ONE, THREE]);
    expect(terms().vacant).toBe(1);
  });

  test("leave a slot vacant if a wanted server lost its journal before the first epoch", () => {
    for (const server of ALL) identify(server, `${server} first`);
    identify(TWO, "second");
    expect(open(ALL)).toEqual([ONE, THREE]);
    expect(terms().vacant).toBe(1);
  });

  test("include it again once it is admitted with that journal, but not with another", () => {
    for (const server of ALL) identify(server, `${server} first`);
    open(ALL);
    identify(TWO, "second");
    open(ALL);
    admit(TWO, "first");
    expect(open(ALL)).toEqual([ONE, THREE]);
    admit(TWO, "second");
    expect(open(ALL)).toEqual(ALL);
    expect(terms().vacant).toBe(0);
  });

  test("exclude an admitted replica that has lost its journal again", () => {
    for (const server of ALL) identify(server, `${server} first`);
    open(ALL);
    identify(TWO, "second");
    open(ALL);
    admit(TWO, "second");
    identify(TWO, "third");
    expect(open(ALL)).toEqual([ONE, THREE]);
  });

  test("are never fewer than t+1: the epoch is not opened at all", () => {
    for (const server of ALL) identify(server, `${server} first`);
    open(ALL);
    identify(TWO, "second");
    open(ALL);
    identify(THREE, "second");
    const { epoch } = terms();
    expect(open(ALL)).toEqual([ONE, THREE]);
    expect(terms().epoch).toBe(epoch);
  });

  test("leave a slot vacant through later epochs until it is filled", () => {
    for (const server of ALL) identify(server, `${server} first`);
    open(ALL);
    identify(TWO, "second");
    open(ALL);
    open(ALL);
    expect(terms()).toMatchObject({ members: [ONE, THREE], vacant: 1 });
  });

  test("are announced with the wanted members, if those differ", () => {
    open(ALL);
    identify(TWO, "first");
    identify(TWO, "second");
    const epochMax = terms().epoch;
    const [opened] = apply({
      kind: "openEpoch",
      clusters: [{ from: 0, to: 0 }],
      epochMax,
      holder: HOLDER,
      members: ALL,
      faultsTolerated: 1,
      invalid: [],
    });
    expect(opened).toMatchObject({ members: [ONE, THREE], wanted: ALL });
  });
});

describe("a larger group", () => {
  const FIVE_OF_THEM = [ONE, TWO, THREE, FOUR, FIVE];

  test("adds new servers only once admitted, and raises t only when all are members", () => {
    open(ALL);
    identify(FOUR, "four");
    identify(FIVE, "five");
    expect(open(FIVE_OF_THEM, 2)).toEqual(ALL);
    expect(terms()).toMatchObject({ faultsTolerated: 1, vacant: 0 });
    admit(FOUR, "four");
    expect(open(FIVE_OF_THEM, 2)).toEqual([ONE, TWO, THREE, FOUR]);
    expect(terms().faultsTolerated).toBe(1);
    admit(FIVE, "five");
    expect(open(FIVE_OF_THEM, 2)).toEqual(FIVE_OF_THEM);
    expect(terms().faultsTolerated).toBe(2);
  });

  test("shrinks at once, and a leaving member does not count as faulty", () => {
    open(FIVE_OF_THEM, 2);
    expect(open(ALL, 1)).toEqual(ALL);
    expect(terms()).toMatchObject({ faultsTolerated: 1, vacant: 0 });
    const ending = { faultsTolerated: 2 };
    expect(isEvicted(state, ending, { wanted: { members: ALL, faultsTolerated: 1 } }, FIVE)).toBe(false);
  });

  test("does not take back a member that left and is lagging", () => {
    for (const server of FIVE_OF_THEM) identify(server, server);
    open(FIVE_OF_THEM, 2);
    open(ALL, 1);
    expect(open(FIVE_OF_THEM, 2)).toEqual(ALL);
    expect(isOfMember(state, FIVE, FIVE)).toBe(true);
  });
});

describe("a replaced member", () => {
  test("stays until its replacement has caught up", () => {
    open(ALL);
    identify(FOUR, "four");
    expect(open([ONE, TWO, FOUR])).toEqual([ONE, TWO, THREE]);
    admit(FOUR, "four");
    expect(open([ONE, TWO, FOUR])).toEqual([ONE, TWO, FOUR]);
  });

  test("counts among the faulty when it gives no list, as does one without its journal", () => {
    open(ALL);
    const ending = { faultsTolerated: 1 };
    const wanted = { members: [ONE, TWO, FOUR], faultsTolerated: 1 };
    expect(isEvicted(state, ending, { wanted }, THREE)).toBe(true);
    identify(TWO, "first");
    identify(TWO, "second");
    expect(isEvicted(state, ending, { wanted }, TWO)).toBe(true);
    expect(isEvicted(state, ending, { wanted }, ONE)).toBe(false);
  });
});

describe("a journal identity", () => {
  test("is trusted at first for a member, but not for a server that never was one", () => {
    open(ALL);
    identify(ONE, "first");
    identify(FOUR, "first");
    expect(open([ONE, TWO, FOUR])).toEqual([ONE, TWO, THREE]);
  });

  test("decides whether a promise is the member's", () => {
    open(ALL);
    identify(ONE, "first");
    expect(isOfMember(state, ONE, "first")).toBe(true);
    expect(isOfMember(state, ONE, "second")).toBe(false);
    identify(ONE, "second");
    expect(isOfMember(state, ONE, "second")).toBe(false);
  });
});
