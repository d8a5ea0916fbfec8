import { describe, expect, test } from "vitest";
import { application, credentialOf, type Dispatched, Stage } from "../stage.test-support.ts";
import type { RegulatedApplication, RegulatedOperation } from "../types.ts";

const OPERATIONS: Readonly<Record<string, RegulatedOperation>> = {
  put: { allow: ["anonymous"] },
  get: { allow: ["user"] },
  keyed: { allow: [] },
  sealed: { allow: ["anonymous"], hasSecrets: true },
};
const site: RegulatedApplication = { ...application, hasUsers: true, operationOf: (name) => OPERATIONS[name] };
const SHARED = "198.51.100.7";
const OBJECT = { object: "account/1" };

const as = (id: string | null, more: Record<string, unknown> = {}) => ({ endUser: { id }, address: SHARED, ...more });
const open = (pendingRequestsMax = 4096): Stage => new Stage({}, { application: site, pendingRequestsMax });
const statusOf = (stage: Stage, options: Record<string, unknown>): number | undefined =>
  stage.responses.get(stage.admit("alice", OBJECT, options))?.status;

describe("roles", () => {
  test("the ticket names the user, or the address of an anonymous caller", () => {
    const stage = open();
    expect(stage.dispatch("alice", OBJECT, as("ann")).ticket.body.principal).toBe("user:ann");
    const anonymous = stage.dispatch("alice", OBJECT, as(null, { address: "2001:db8::7" }));
    expect(anonymous.ticket.body.principal).toBe("anonymous:2001:db8:0:0::/64");
    expect(statusOf(stage, as("a/../b"))).toBe(401);
  });

  test("end users cannot call operations for clients with a key, and no client is a user", () => {
    const clients = [{ id: "alice", name: "alice", keyHash: credentialOf("alice"), roles: ["user"] }];
    const stage = new Stage({ clients }, { application: site });
    expect(statusOf(stage, as(null, { operation: "get" }))).toBe(401);
    expect(statusOf(stage, as(null, { operation: "keyed" }))).toBe(401);
    expect(statusOf(stage, as("ann", { operation: "keyed" }))).toBe(403);
    expect(statusOf(stage, { operation: "get" })).toBe(403);
    expect(stage.dispatch("alice", OBJECT).ticket.body.principal).toBe("alice");
  });

  test("a request belongs to its user, and an anonymous one to nobody", () => {
    const stage = open();
    const [ann, anonymous] = [as("ann", { key: "k" }), as(null)].map((who) => stage.dispatch("", OBJECT, who));
    expect(stage.dispatch("", OBJECT, as("bob", { key: "k" })).requestId).not.toBe(ann?.requestId);
    const lookUp = (id: string | null, request: Dispatched | undefined): number | undefined => {
      stage.input({ kind: "lookUp", exchange: "look", ...as(id), requestId: request?.requestId });
      return stage.responses.get("look")?.status;
    };
    expect([lookUp("ann", ann), lookUp("bob", ann), lookUp(null, anonymous)]).toEqual([200, 404, 401]);
  });
});

describe("secrets", () => {
  test("an input that was not sealed for this version is not logged", () => {
    const stage = open();
    expect(statusOf(stage, as(null, { operation: "sealed" }))).toBe(503);
    expect(statusOf(stage, as(null, { operation: "sealed", sealedFor: "another" }))).toBe(503);
    const inputProblem = { status: 400, detail: "/hunter2: expected no such field", errors: [] };
    expect(statusOf(stage, as(null, { operation: "sealed", sealedFor: site.version, inputProblem }))).toBe(400);
    expect(stage.core.logs).toMatchObject({ L1: 1, L3: 0 });
    expect(JSON.stringify(stage.journal)).not.toMatch(/hunter2|account\/1/);
  });
});

describe("L3", () => {
  test("takes no more of a user than the window holds, and queues the rest", () => {
    const stage = open();
    for (let count = 0; count < 1024; count++) expect(statusOf(stage, as("ann"))).toBeUndefined();
    expect([statusOf(stage, as("ann")), statusOf(stage, as("bob"))]).toEqual([429, undefined]);
    expect(stage.core.logs.L3).toBe(512);
  });

  test("keeps capacity for clients", () => {
    const stage = open(64);
    for (let host = 0; host < 64; host++) statusOf(stage, as(null, { address: `203.0.113.${host}` }));
    expect(stage.core.logs.L3).toBe(48);
    expect(statusOf(stage, {})).toBeUndefined();
  });
});
