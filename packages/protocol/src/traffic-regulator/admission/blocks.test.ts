import type { Digest, RequestId } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { exemptWithin, normaliseAddress, normaliseRange } from "../addresses.ts";
import { Quarantine } from "../attribution/sanctions/quarantine.ts";

const id = (number: number): RequestId => String(number).repeat(64) as RequestId;
const MALLORY = { principal: "mallory", address: "198.51.100.7" };

/** Two attacks: one by mallory, one by trudy from the same address. */
function afterTwoAttacks(): Quarantine {
  const quarantine = new Quarantine();
  quarantine.block({ ...MALLORY, requestId: id(1), reason: "acceptance-test" });
  quarantine.block({ ...MALLORY, principal: "trudy", requestId: id(2), reason: "acceptance-test" });
  return quarantine;
}

const standing = (quarantine: Quarantine, wall = 0) => ({
  mallory: quarantine.isPrincipalBlocked("mallory", wall),
  trudy: quarantine.isPrincipalBlocked("trudy", wall),
  address: quarantine.isAddressBlocked(MALLORY.address, wall),
});

describe("only what was named is lifted", () => {
  it("an address without the client that attacked from it, and vice versa", () => {
    const quarantine = afterTwoAttacks();
    quarantine.unblock({ address: MALLORY.address });
    expect(standing(quarantine)).toEqual({ mallory: true, trudy: true, address: false });
    quarantine.unblock({ principal: "mallory" });
    expect(standing(quarantine)).toEqual({ mallory: false, trudy: true, address: false });
  });

  it("what one request caused, and not what another did to the same address", () => {
    const quarantine = afterTwoAttacks();
    quarantine.unblock(quarantine.blocksOf(id(1)) ?? {});
    expect(standing(quarantine)).toEqual({ mallory: false, trudy: true, address: true });
    quarantine.unblock(quarantine.blocksOf(id(2)) ?? {});
    expect(standing(quarantine)).toEqual({ mallory: false, trudy: false, address: false });
    expect(quarantine.blocksOf(id(2))).toBeUndefined();
  });

  it("also after a save and restore, including from the older single-cause format", () => {
    const quarantine = new Quarantine();
    quarantine.restore(JSON.parse(JSON.stringify(afterTwoAttacks().export())));
    quarantine.unblock(quarantine.blocksOf(id(2)) ?? {});
    expect(standing(quarantine)).toEqual({ mallory: true, trudy: false, address: true });
    const older = new Quarantine();
    const block = { kind: "blocked", ...MALLORY, requestId: id(1), reason: "x", at: 5 };
    older.restore({ principals: [block], addresses: [block], signatures: [] });
    older.unblock({ address: MALLORY.address });
    expect(standing(older)).toEqual({ mallory: true, trudy: false, address: false });
  });
});

describe("a block of a network", () => {
  it.each([
    ["198.51.100.0/23", "198.51.101.255", "198.51.102.0"],
    ["200.0.0.0/8", "200.255.0.1", "201.0.0.0"],
    ["2001:db8:10::/44", "2001:db8:1f:ffff::1", "2001:db8:20::1"],
  ])("%s holds for %s and not for %s, also after a restart, until it expires", (network, inside, outside) => {
    const first = new Quarantine();
    first.block({ address: normaliseRange(network), reason: "by hand", until: 1_000 });
    const quarantine = new Quarantine();
    quarantine.restore(first.export());
    const isBlocked = (address: string, wall = 0) => quarantine.isAddressBlocked(normaliseAddress(address), wall);
    expect([isBlocked(inside), isBlocked(outside), isBlocked(inside, 1_000)]).toEqual([true, false, false]);
    quarantine.allow({ principals: [], addresses: [normaliseRange(inside)] });
    expect(isBlocked(inside)).toBe(false);
  });

  it("is detected when it covers the cluster's own addresses", () => {
    expect(exemptWithin("10.0.0.0/8", ["10.1.2.3"])).toBe("10.1.2.3");
    expect(exemptWithin("127.0.0.0/8", [])).toBe("127.0.0.0/16");
    expect(exemptWithin("10.1.2.0/24", ["10.0.0.0/8"])).toBe("10.0.0.0/8");
    expect(exemptWithin("127.9.0.0/16", ["10.1.2.3", "::1"])).toBeUndefined();
  });
});

describe("a block", () => {
  it("expires, but the name stays blocked while another block holds", () => {
    const quarantine = new Quarantine();
    quarantine.block({ principal: "mallory", requestId: id(1), reason: "x", until: 1_000 });
    expect([999, 1_000].map((wall) => standing(quarantine, wall).mallory)).toEqual([true, false]);
    quarantine.block({ principal: "mallory", reason: "by hand", until: 2_000 });
    expect([1_999, 2_000].map((wall) => standing(quarantine, wall).mallory)).toEqual([true, false]);
    // An administrator's later command replaces the earlier one.
    quarantine.block({ principal: "mallory", reason: "by hand", until: 1_500 });
    expect(standing(quarantine, 1_500).mallory).toBe(false);
  });

  it("does not apply to a name on the allow list, and applies again when the name is removed", () => {
    const quarantine = afterTwoAttacks();
    quarantine.allow({ principals: ["mallory"], addresses: ["198.51.100.0/24"] });
    expect(standing(quarantine)).toEqual({ mallory: false, trudy: true, address: false });
    quarantine.allow({ principals: [], addresses: ["198.51.101.0/24"] });
    expect(standing(quarantine)).toEqual({ mallory: true, trudy: true, address: true });
  });

  it("does not make memory grow with the number of its causes", () => {
    const quarantine = new Quarantine();
    for (let cause = 0; cause < 1_000; cause++)
      quarantine.block({ principal: "mallory", requestId: `${cause}` as RequestId & Digest, reason: "x" });
    expect(quarantine.export().principals.length).toBeLessThanOrEqual(64);
  });
});
