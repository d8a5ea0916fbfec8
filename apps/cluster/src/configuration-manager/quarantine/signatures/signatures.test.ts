import type { DefenceSwitches, SignatureQuestionMessage } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import type { Actor } from "../../api/actor.ts";
import { Signatures, type SignaturesParts } from "./signatures.ts";

const ADA = { name: "ada", role: "admin" } as Actor;

/** A manager that starts on these stored settings. Its regulator takes over the switches unless it is `deaf`. */
function start(settings = new Map<string, unknown>(), { strictPaper = false, deaf = false } = {}) {
  const sent: DefenceSwitches[] = [];
  const store = { settings: { set: async (key: string, value: unknown) => void settings.set(key, value) } };
  const signatures: Signatures = new Signatures({
    cluster: { strictPaper },
    database: { answering: (work: (opened: typeof store) => unknown) => work(store) },
    regulator: { name: "traffic-regulator-1", setSwitches: (switches: DefenceSwitches) => sent.push(switches) },
    server: {
      send: (_to: string, { query }: SignatureQuestionMessage) =>
        signatures.take({ kind: "signatureAnswer", query, answer: { switches: sent.at(deaf ? 0 : -1) as never } }),
    },
  } as unknown as SignaturesParts);
  signatures.open({ settings } as never);
  return { signatures, sent, settings };
}

describe("the sanction policy", () => {
  test("is gradual until it is set, and then survives a pause and a restart", async () => {
    const { signatures, sent, settings } = start();
    expect([signatures.policy.policy, sent.at(-1)?.isStrictForEndUsers]).toEqual(["gradual", false]);
    expect(await signatures.setPolicy("strict", ADA)).toEqual({ policy: "strict", isFixed: false, isApplied: true });
    await signatures.pause({ what: "learning", paused: true, reason: "test" }, ADA);
    const switches = { isLearningPaused: true, isBlockingPaused: false, isStrictForEndUsers: true };
    expect([sent.at(-1), start(settings).sent]).toEqual([switches, [switches]]);
  });

  test("is not reported as applied while the regulator acts on the old one", async () => {
    const { signatures } = start(new Map(), { deaf: true });
    expect(await signatures.setPolicy("strict", ADA)).toMatchObject({ isApplied: false });
  });

  test("cannot be gradual with --strict-paper", async () => {
    const { signatures } = start(new Map(), { strictPaper: true });
    expect(signatures.policy).toEqual({ policy: "strict", isFixed: true });
    await expect(signatures.setPolicy("gradual", ADA)).rejects.toThrow("--strict-paper");
  });
});
