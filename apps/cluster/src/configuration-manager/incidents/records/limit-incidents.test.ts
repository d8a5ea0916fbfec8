import type { IncidentFact } from "@redoubt/protocol";
import { expect, test } from "vitest";
import { LimitWarnings } from "../../../server-base/limit-warnings.ts";
import { parseServerHealth } from "../../membership/health-schema.ts";
import { LimitIncidents } from "./limit-incidents.ts";

const SERVER = "execution-server-1";
const health = (limitWarnings: unknown) =>
  parseServerHealth(
    {
      kind: "serverHealth",
      server: SERVER,
      incarnation: "a",
      pid: 1,
      ready: true,
      role: "executor",
      counters: {},
      processes: [],
      violations: [],
      limitWarnings,
    },
    SERVER,
  );

test("an object that keeps growing is logged once and becomes one incident, updated once a minute", () => {
  const logged: unknown[] = [];
  const warnings = new LimitWarnings((warning) => logged.push(warning));
  for (const bytes of [100, 200_000, 201_000])
    warnings.check("post", { input: "{}", reply: "1", writes: [{ object: "wall/ada", value: "1".repeat(bytes) }] }, 1);
  expect(logged).toHaveLength(1);
  const sent = health(warnings.take())?.limitWarnings ?? [];
  expect(warnings.take()).toEqual([]);

  const reports: IncidentFact[] = [];
  const incidents = new LimitIncidents({ report: async (fact) => void reports.push(fact) });
  for (const now of [0, 59_000, 60_000]) incidents.take(SERVER, sent, now);
  const text = `post: wall/ada has 200000 bytes; the limit is 262144 (reported by ${SERVER})`;
  expect(reports).toMatchObject([0, 60_000].map(() => ({ key: "near-limit:object", text })));
});

test("a server cannot invent limits or send long texts", () => {
  expect(health([{ limit: "other", detail: "" }])).toBeUndefined();
  expect(health([{ limit: "object", detail: "x".repeat(10_000) }])).toBeUndefined();
});
