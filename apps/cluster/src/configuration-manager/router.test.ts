import { feedEventSchema } from "@redoubt/shared";
import { beforeAll, describe, expect, it } from "vitest";
import { recordedApi, recordingPort } from "../../fixtures/recording-port.ts";
import { type Actor, AdministrationError, type Role, roles, UnconfirmedOrder } from "./api/actor.ts";
import { eventPermissions, maySeeEvent, permissions } from "./api/permissions.ts";
import type { ProcedureMeta } from "./api/trpc.ts";
import { decideRelease } from "./quarantine/review/release-policy.ts";
import type { QuarantineItem } from "./quarantine/review/types.ts";

const requestId = "ab".repeat(32);
const person = (role: Role, name = `${role}@example.org`): Actor => ({ name, role, via: "console" });
const low = { requestId, severity: "low", state: "new", who: { releaseRequestedBy: null } };
const mallory = { kind: "client", name: "mallory", wasBlocked: true, isBlocked: false };
const decided = async () => ({
  requestIds: [requestId],
  senders: [mallory],
  signatures: [],
  runs: [],
  revoked: [],
  sentences: [],
});
const answers = {
  quarantineItem: async () => low as QuarantineItem,
  quarantineConfirm: decided,
  quarantineRelease: decided,
};

function callerFor(actor: Actor | null, recorded = recordingPort(answers)) {
  const { router, audit } = recordedApi(recorded);
  return { ...recorded, caller: router.createCaller({ actor, audit }) };
}

/** Building a router takes a while, so the tests that call every procedure share one. */
const double = recordingPort(answers);
const api = recordedApi(double);
const subjectsFor = (actor: Actor | null) =>
  api.router.createCaller({ actor, audit: api.audit }) as unknown as Record<
    string,
    Record<string, (input: unknown) => Promise<unknown>>
  >;

const procedures = Object.entries(api.router._def.procedures) as unknown as [
  string,
  { _def: { meta: ProcedureMeta | undefined; type: string } },
][];

describe("authorisation", () => {
  it.each(procedures)(
    "%s names its permission and refuses everybody without it before its subject is asked",
    async (path, procedure) => {
      const meta = procedure._def.meta;
      expect(meta?.permission).toBeDefined();
      const allowed: readonly Role[] = permissions[(meta as ProcedureMeta).permission];
      const [subject, verb] = path.split(".") as [string, string];
      for (const actor of [null, ...roles.filter((role) => !allowed.includes(role)).map((role) => person(role))]) {
        double.calls.length = 0;
        await expect(subjectsFor(actor)[subject]?.[verb]?.({})).rejects.toMatchObject({
          code: actor === null ? "UNAUTHORIZED" : "FORBIDDEN",
        });
        expect(double.calls).toEqual([]);
      }
    },
  );

  it.each(procedures)("%s admits every role that has its permission", async (path, procedure) => {
    const { permission } = procedure._def.meta as ProcedureMeta;
    const [subject, verb] = path.split(".") as [string, string];
    for (const role of permissions[permission]) {
      const subjects = subjectsFor(person(role));
      // Without valid input, the call may fail after the permission check.
      const refused = await subjects[subject]?.[verb]?.({}).then(
        () => undefined,
        ({ code }: { code: string }) => code,
      );
      expect(["UNAUTHORIZED", "FORBIDDEN"], `${path} as ${role}`).not.toContain(refused);
    }
  });

  it.each(feedEventSchema.options.map((option) => option.shape.kind.value))(
    "event %s has a rule, and reaches exactly the roles that it names",
    (kind) => {
      const allowed: readonly Role[] = permissions[eventPermissions[kind]];
      expect(roles.filter((role) => maySeeEvent(role, kind))).toEqual(roles.filter((role) => allowed.includes(role)));
      expect(maySeeEvent("root" as Role, kind)).toBe(false);
    },
  );

  it("shows audit entries only to roles that may read them, also in the live feed", () => {
    expect(roles.filter((role) => maySeeEvent(role, "audit.appended"))).toEqual(["admin", "auditor"]);
    expect(maySeeEvent("admin", "brand.new" as never)).toBe(false);
  });

  it("denies everything to an undefined role", async () => {
    const { caller } = callerFor({ name: "x", role: "root" as Role, via: "console" });
    await expect(caller.cluster.status()).rejects.toMatchObject({ code: "FORBIDDEN" });
  });
});

describe("audit (I12)", () => {
  it("records a change before it takes effect, with actor, subject and reason", async () => {
    const { caller, calls, audited } = callerFor(person("reviewer"));
    await caller.quarantine.confirm({ requestId, reason: "seen in the pen test" });
    expect(calls).toEqual(["audit", "quarantineConfirm"]);
    expect(audited[0]).toMatchObject({
      actor: { name: "reviewer@example.org", via: "console" },
      action: "quarantine.confirm",
      subject: requestId,
      reason: "seen in the pen test",
    });
  });

  it("makes no change when the entry cannot be written", async () => {
    const failing = recordingPort({
      audit: () => Promise.reject(new AdministrationError("unavailable", "masters have no quorum")),
    });
    const { caller, calls } = callerFor(person("admin"), failing);
    await expect(caller.clients.revoke({ client: "shop" })).rejects.toMatchObject({
      code: "SERVICE_UNAVAILABLE",
      message: "masters have no quorum",
    });
    expect(calls).toEqual(["audit"]);
  });

  it("records what a decision changed, and that it succeeded", async () => {
    const { caller, endings } = callerFor(person("reviewer"));
    await caller.quarantine.release({ requestId, reason: "false alarm" });
    expect(endings).toEqual([{ outcome: "succeeded", summary: "Release request abababababab: unblocked mallory" }]);
  });

  it.each([
    ["refused", new AdministrationError("conflict", "This plan has expired."), "This plan has expired."],
    ["failed", new AdministrationError("unavailable", "https://hook.example/secret is down"), "••• is down"],
    ["failed", new Error("password=hunter2"), "Internal error; see the manager's log."],
    ["unknown", new UnconfirmedOrder(), new UnconfirmedOrder().message],
  ])("records a command as %s, with its summary and the cause", async (outcome, thrown, error) => {
    const port = recordingPort({
      degreesSummaryOf: async () => "Replicas 3 → 5",
      degreesApply: () => Promise.reject(thrown),
    });
    const { caller, endings } = callerFor(person("admin"), port);
    await expect(caller.degrees.applyPlan({ planId: "p1", version: "1" })).rejects.toThrow();
    expect(endings).toEqual([{ outcome, error, summary: "Replicas 3 → 5" }]);
  });

  it("records a bulk decision under the action of its kind", async () => {
    const { caller, audited } = callerFor(person("reviewer"), recordingPort({ quarantineDecide: decided }));
    await caller.quarantine.decide({ decision: "release", requestIds: [requestId, "cd".repeat(32)], reason: "a test" });
    expect(audited).toMatchObject([{ action: "quarantine.release", subject: "2 requests" }]);
  });

  it("records blocks under the action that stored entries have", async () => {
    const { caller, audited } = callerFor(person("admin"));
    await caller.blocks.unblock({ host: "192.0.2.7", reason: "a test" });
    expect(audited).toMatchObject([{ action: "hosts.unblock", subject: "192.0.2.7" }]);
  });

  it("keeps verification codes out of the log", async () => {
    const own = recordingPort({ subscriptions: async () => [{ subscriptionId: "s1" } as never] });
    const { caller, audited } = callerFor(person("viewer"), own);
    await caller.subscriptions.verify({ subscriptionId: "s1", code: "123456" });
    expect(audited[0]?.detail).not.toContain("123456");
  });

  it("audits every mutation that changes something", () => {
    const unaudited = procedures.filter(([, { _def }]) => _def.type === "mutation" && _def.meta?.audited !== true);
    expect(unaudited.map(([path]) => path).sort()).toEqual([
      "audit.verify",
      "degrees.plan",
      "degrees.rollback",
      "erasures.preview",
      "quarantine.decidedAmong",
      "quarantine.preview",
      "rules.check",
    ]);
  });
});

describe("quarantine", () => {
  it("releases a low-severity request on one user's decision", async () => {
    const { caller, calls } = callerFor(person("reviewer"));
    await caller.quarantine.release({ requestId, reason: "false alarm" });
    expect(calls).toEqual(["audit", "quarantineItem", "quarantineRelease"]);
  });

  it("audits a release that awaits approval as asked for", async () => {
    const high = recordingPort({
      quarantineItem: async () => ({ ...low, severity: "high" }) as QuarantineItem,
      quarantineRelease: async () => ({ ...(await decided()), senders: [], state: "waiting-second" }),
    });
    const { caller, endings } = callerFor({ name: "local", role: "admin", via: "local" }, high);
    await caller.quarantine.release({ requestId, reason: "false alarm" });
    expect(endings).toEqual([{ outcome: "succeeded", summary: "Ask for the release of request abababababab" }]);
  });

  it.each([
    ["the requester approves", "ann", "approver", "refuse"],
    ["an administrator approves", "bob", "admin", "refuse"],
    ["another approver approves", "bob", "approver", "release"],
  ] as const)("decides a high-severity release when %s", (_case, name, role, expected) => {
    const item = { severity: "high", state: "waiting-second", who: { releaseRequestedBy: "ann" } } as QuarantineItem;
    expect(decideRelease(item, { name, role }).kind).toBe(expected);
  });

  it("shows a payload only with an audit entry, and unmasked only with a reason", async () => {
    const viewer = callerFor(person("viewer"));
    await expect(viewer.caller.quarantine.payload({ requestId })).rejects.toMatchObject({ code: "FORBIDDEN" });
    const administrator = callerFor(person("admin"));
    await expect(administrator.caller.quarantine.payload({ requestId })).rejects.toMatchObject({ code: "BAD_REQUEST" });
    expect(administrator.calls).not.toContain("quarantinePayload");
    const reviewer = callerFor(person("reviewer"));
    await reviewer.caller.quarantine.payload({ requestId });
    expect(reviewer.calls).toEqual(["audit", "quarantinePayloadsShow"]);
  });
});

describe("replay", () => {
  const replaying = () => recordingPort({ replaysRun: async () => ({ replay: {}, summary: "on version 2: passed" }) });

  it("is audited with its verdict", async () => {
    const { caller, calls, endings } = callerFor(person("reviewer"), replaying());
    await caller.quarantine.replay({ requestId });
    expect(calls).toEqual(["audit", "replaysRun"]);
    expect(endings).toEqual([{ outcome: "succeeded", summary: "Replay request abababababab on version 2: passed" }]);
  });

  it.each([
    ["reviewer", true],
    ["admin", false],
  ] as const)("needs a reason from a %s (unmasked: %s)", async (role, unmask) => {
    const { caller, calls } = callerFor(person(role), replaying());
    await expect(caller.quarantine.replay({ requestId, unmask })).rejects.toMatchObject({ code: "BAD_REQUEST" });
    expect(calls).toEqual(["audit"]);
  });
});

describe("subscriptions", () => {
  it("hides other people's subscriptions from everybody but administrators", async () => {
    const owners: (string | null)[] = [];
    const subscriptions = async ({ owner }: { owner: string | null }) => {
      owners.push(owner);
      return [];
    };
    const port = () => recordingPort({ subscriptions });
    await callerFor(person("viewer"), port()).caller.subscriptions.list();
    await callerFor(person("admin"), port()).caller.subscriptions.list();
    expect(owners).toEqual(["viewer@example.org", null]);
    const stranger = callerFor(person("viewer"), port());
    await expect(stranger.caller.subscriptions.testSend({ subscriptionId: "s9" })).rejects.toMatchObject({
      code: "NOT_FOUND",
    });
    expect(stranger.calls).not.toContain("subscriptionTestSend");
  });
});

describe("input", () => {
  let messages: Record<string, string>;
  beforeAll(async () => {
    const { caller } = callerFor(person("admin"));
    const failure = (promise: Promise<unknown>) => promise.then(String, (error: { message: string }) => error.message);
    messages = {
      requestId: await failure(caller.quarantine.item({ requestId: "42" })),
      object: await failure(caller.state.show({ object: "account" })),
      target: await failure(caller.degrees.plan({ component: "execution-server", unit: "count", target: 2.5 })),
      address: await failure(
        caller.subscriptions.add({ channel: "webhook", address: "ftp://x", minimumSeverity: "warning", kinds: [] }),
      ),
    };
  });
  it.each(["requestId", "object", "target", "address"])("an error about %s names the field", (field) => {
    expect(messages[field]).toContain(field);
    expect(messages[field]).toContain("expected");
  });
});
