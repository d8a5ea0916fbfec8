import {
  type ClaimPrimaryMessage,
  INDEX_BUILD_OPERATION,
  INDEX_PRINCIPAL,
  type PauseRecord,
  REPAIR_OPERATION,
  REPAIR_PRINCIPAL,
} from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { application, configurationOf, Stage } from "../stage.test-support.ts";

const OLD = { ...application, operationOf: () => ({ allow: [] }), indexLayout: new Map([["post", "by-date"]]) };
const NEW = { ...OLD, version: "new", indexLayout: new Map([["post", "by-author"]]) };
const SWITCH = { version: 2, application: { order: 1, current: "new", trialRequests: 0, afterStep: "last" } };
const REPAIR = { version: 2, pausedFor: 7 };
const PART = { clientId: REPAIR_PRINCIPAL, operation: REPAIR_OPERATION, address: "internal" };
const STEP = { ...PART, clientId: INDEX_PRINCIPAL, operation: INDEX_BUILD_OPERATION, key: "last" };

class PauseStage extends Stage {
  record(pause: PauseRecord): void {
    this.recorded = pause;
    this.decide();
  }

  configure(changes: PauseRecord): void {
    this.message("configuration-manager-1", configurationOf(changes));
  }

  get proposed(): PauseRecord | undefined {
    return (this.sentOf("claimPrimary").at(-1)?.message as ClaimPrimaryMessage | undefined)?.pause;
  }

  /** The versions under which clients' requests were dispatched. */
  get served(): string[] {
    this.pass(200);
    const tickets = this.dispatches.map(({ ticket }) => ticket.body).filter(({ principal }) => principal === "bob");
    return [...new Set(tickets.map(({ applicationVersion }) => applicationVersion))];
  }
}

function open(recorded: PauseRecord = { version: 0 }): PauseStage {
  const stage = new PauseStage({}, { application: OLD });
  stage.input({ kind: "loaded", application: NEW });
  stage.record(recorded);
  return stage;
}

function proposeSwitch(stage: PauseStage): void {
  stage.configure({ version: 1 });
  stage.answerAll(stage.dispatch("", { object: "a" }, { ...STEP, indexStep: { order: 0, pauses: true } }));
  stage.admit("bob", { object: "b" });
  stage.configure(SWITCH);
}

describe("a repair", () => {
  test("writes nothing until the masters have recorded its pause", () => {
    const stage = open({ version: 0 });
    stage.configure(REPAIR);
    expect([stage.proposed, stage.status(stage.admit("", { object: "a" }, PART))]).toEqual([REPAIR, 503]);
    stage.record(REPAIR);
    expect(stage.dispatch("", { object: "a" }, PART).attempt).toBe(1);
  });

  test("does not rely on the record of an earlier pause whose end may still be recorded", () => {
    const stage = open(REPAIR);
    stage.configure({ version: 3 });
    stage.configure({ ...REPAIR, version: 4 });
    expect(stage.status(stage.admit("", { object: "a" }, PART))).toBe(503);
  });

  test("holds requests at a regulator that knows it only from the masters, until the manager ends it", () => {
    const stage = open(REPAIR);
    expect(stage.core.configurationVersion).toBe(0);
    stage.configure({ version: 1 });
    stage.admit("bob", { object: "b" });
    expect(stage.served).toEqual([]);
    stage.configure({ version: 3 });
    expect([stage.served, stage.proposed]).toEqual([[OLD.version], { version: 3 }]);
  });

  test("that only the journal has stays paused", () => {
    const stage = open();
    stage.configure(REPAIR);
    stage.recorded = { version: 0 };
    stage.restart();
    stage.admit("bob", { object: "b" });
    expect(stage.served).toEqual([]);
    stage.configure(REPAIR);
    expect(stage.proposed).toEqual(REPAIR);
  });
});

describe("a switch to other indexes", () => {
  test("holds requests until the masters have recorded it, however long that takes", () => {
    const stage = open({ version: 0 });
    proposeSwitch(stage);
    stage.pass(4_500);
    stage.configure({ ...SWITCH, version: 3 });
    expect([stage.served, stage.core.applicationVersion, stage.proposed]).toEqual([[], OLD.version, SWITCH]);
    stage.record(SWITCH);
    expect(stage.served).toEqual(["new"]);
  });

  test.each([
    ["is followed without the manager if it is recorded", SWITCH, ["new"]],
    ["makes a new regulator wait for the manager if nothing is recorded", { version: 0 }, []],
  ])("%s", (_title, recorded, served) => {
    const stage = open(recorded);
    stage.admit("bob", { object: "b" });
    expect(stage.served).toEqual(served);
  });

  test("that an earlier release's manager may have recorded makes the regulator wait for the manager", () => {
    const first = { version: 2, application: { order: 1, current: OLD.version, trialRequests: 0 } };
    const stage = open(first);
    const { dataFormat: _, ...former } = configurationOf(first);
    stage.message("configuration-manager-1", former);
    stage.restart();
    stage.input({ kind: "loaded", application: NEW });
    stage.admit("bob", { object: "b" });
    expect(stage.served).toEqual([]);
    const second = { version: 3, application: { order: 2, current: "new", trialRequests: 0 } };
    stage.configure(second);
    stage.record(second);
    expect(stage.served).toEqual(["new"]);
  });
});
