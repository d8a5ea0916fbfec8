import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { testFolder } from "../test/test-folder.test-support.ts";
import { lint, rules } from "./lint.mjs";

const fixtures = fileURLToPath(new URL("fixtures", import.meta.url));

/** For each failing fixture, part of the one message that it must produce. */
const expectedMessages: Record<string, Record<string, string>> = {
  boundaries: {
    "acceptance-imports-execution": "acceptance.ts may import only local files",
    "acceptance-imports-library": "acceptance.ts may import only local files",
    "adversary-imports-database": "packages/adversary/ may not import @redoubt/database",
    "adversary-imports-node": "packages/adversary/ may not import node:crypto",
    "application-imports-protocol": "packages/application/ may not import @redoubt/protocol",
    "cli-imports-database": "apps/cli/ may not import @redoubt/database",
    "cli-imports-protocol": "apps/cli/ may not import @redoubt/protocol",
    "cli-imports-router-at-run-time": "only types may be imported from @redoubt/cluster/api",
    "client-imports-protocol": "packages/client/ may not import @redoubt/protocol",
    "cluster-imports-console": "apps/cluster/ may not import @redoubt/console",
    "cluster-imports-prisma": "only packages/database may import @prisma/client",
    "cluster-imports-simulator": "apps/cluster/ may not import @redoubt/simulator",
    "console-imports-cluster": "only types may be imported from @redoubt/cluster/api",
    "console-imports-protocol": "apps/console/ may not import @redoubt/protocol",
    "console-page-imports-database": "only by the console's server code",
    "database-imports-protocol": "packages/database/ may not import @redoubt/protocol",
    "dynamic-import": "packages/client/ may not import @redoubt/protocol",
    "generator-imports-learner": "examples/vulnerable-shop/traffic/ may not import @redoubt/protocol",
    "generator-reaches-out": "examples/vulnerable-shop/traffic/ may import only its own files",
    "learner-imports-generator": "examples/vulnerable-shop/traffic/ may be imported only in",
    "not-listed": "leftpad is not listed",
    "protocol-component-imports-another": "state-replica imports state-master",
    "protocol-component-imports-index": "state-replica imports index.ts",
    "protocol-imports-application-at-run-time": "only types may be imported from @redoubt/application",
    "protocol-imports-database": "packages/protocol/ may not import @redoubt/database",
    "protocol-imports-external": "packages/protocol/ may not import zod",
    "protocol-imports-node": "packages/protocol/ may not import node:crypto",
    "reaches-into-another-package": "reaches out of apps/cli to packages/client/src/client.ts",
    "shared-imports-node": "packages/shared/ may not import node:crypto",
    "shared-imports-ours": "packages/shared/ may not import @redoubt/client",
    "simulator-imports-cluster": "packages/simulator/ may not import @redoubt/cluster",
    "simulator-imports-node": "packages/simulator/ may not import node:crypto",
  },
  citations: {
    "foreign-section": "§4 names no document",
    "missing-anchor": "docs/operate/hosts.md has no section #tokens",
    "missing-decision": "there is no ADR 0007",
    "missing-page": "docs/reference/limits.md does not exist",
    "missing-section": "docs/internals/protocol.md has no §7",
    "requirement-number": "R25 refers to a list outside the repository",
  },
  dependencies: {
    any: 'zod is "*"',
    "incomplete-lock": "no entry for tool-darwin-arm64@1.0.0",
    "listed-but-gone": "left-pad is listed but not used",
    "no-hash": "node_modules/tool has no integrity hash",
    "registry-in-lock": "node_modules/tool names a registry",
    "no-reason": "zod has no reason",
    "not-explained": "zod 4.6.7 is not listed",
    "other-version": "zod is listed as 4.6.6, but 4.6.7 is used",
    range: 'zod is "^4.6.7"',
  },
  documents: {
    "broken-link": "manual/START.md does not exist",
    "claim-without-test": "no test is named for this guarantee: | No reply is lost.",
    "missing-file": "packages/shared/src/rules.ts does not exist",
    "missing-section": "README.md has no section #stop-it",
    "unlisted-decision": "docs/internals/adr/README.md does not list it",
    "unclear-test": "reply.test.ts must match the end of exactly one path",
  },
  drills: { "imports-a-drill": "./drills/lying-replica.ts is fault-injection code" },
  environment: {
    "in-a-package": "only in env.ts",
    "in-the-cluster": "only in env.ts",
  },
  cycles: {
    "attribution-types": "a.ts → b.ts → a.ts",
    "console-alias": "a.ts → b.tsx → a.ts",
    "three-files": "a.ts → b.ts → c.ts → a.ts",
  },
  folders: { "too-many": "31 files, at most 30" },
  forms: { "own-form": "use Form and useForm", "own-url-state": "with nuqs" },
  layers: {
    "application-unlisted": "add engine/extras to applicationLayers",
    "application-upwards": "model/contract may not import authoring",
    "base-imports-subject": "base layer may not import its subject layer",
    "subject-cycle": "alerts → audit → blocks → alerts",
    "subject-imports-root": "subject layer may not import its root layer",
    unlisted: "add extras to clusterLayers",
    upwards: "runtime may not import launch",
  },
  purity: {
    async: "async is not allowed",
    chance: "Math.random is not allowed",
    clock: "Date is not allowed",
    console: "console is not allowed",
    fetch: "fetch is not allowed",
    "in-the-adversary": "Date is not allowed",
    "in-the-simulator": "Math.random is not allowed",
    interval: "setInterval is not allowed",
    performance: "performance is not allowed",
    process: "process is not allowed",
    promise: "Promise is not allowed",
    timer: "setTimeout is not allowed",
    "way-round": "globalThis is not allowed",
  },
  modules: {
    cycle: "import cycle between modules: lifecycle → admission → lifecycle",
    "deep-import": "../lifecycle/dispatch.ts is internal to another module: import lifecycle/index.ts",
  },
  spreads: { "object-literal": "write the properties of this literal directly" },
  tests: {
    only: "must not be skipped or focused",
    "run-if": "must not be skipped or focused",
    skip: "must not be skipped or focused",
    sleep: "must not sleep",
    "sleep-in-a-page": "must not sleep",
    todo: "must not be skipped or focused",
  },
  wiring: {
    section: "Rules is handed ...all",
    "shared-object": "Rules is handed common",
    "whole-manager": "Rules is handed this",
  },
  words: {
    "expected-error": "is for tests only",
    "machine-path": "is a machine-specific path",
    "switched-off": "correct the cause instead",
    unfinished: "finish it or write an issue",
    "unfinished-in-a-document": "finish it or write an issue",
  },
};

describe.each(Object.entries(expectedMessages))("rule %s", (rule, cases) => {
  test.each(Object.entries(cases))("refuses %s, and no other rule speaks", (name, message) => {
    const problems = lint(`${fixtures}/${rule}/${name}`);
    expect(new Set(problems.map((problem) => problem.rule))).toEqual(new Set([rule]));
    expect(problems.map((problem) => problem.message).join("\n")).toContain(message);
  });

  test("has an expectation for each of its fixtures", () => {
    expect(readdirSync(`${fixtures}/${rule}`).sort()).toEqual(Object.keys(cases).sort());
  });
});

test.each([
  [401, undefined, "401 lines, but at most 400"],
  [411, 410, "411 lines, but at most 410"],
  [1, 410, "tooling/long.ts has shrunk"],
])("rule length refuses %i lines with a ratchet of %s", (lines, ratchet, message) => {
  const root = testFolder();
  mkdirSync(`${root}/tooling/lint`, { recursive: true });
  writeFileSync(`${root}/tooling/long.ts`, "export {};\n".repeat(lines));
  writeFileSync(`${root}/tooling/lint/ratchet.json`, JSON.stringify({ "tooling/long.ts": ratchet }));
  expect(lint(root)).toMatchObject([{ rule: "length", message: expect.stringContaining(message) }]);
});

test("every rule has fixtures that fail", () => {
  expect([...Object.keys(expectedMessages), "length"].sort()).toEqual(rules.map((rule) => rule.name).sort());
});

test("a valid project passes, with banned words in its comments, strings and tests", () => {
  expect(lint(`${fixtures}/clean/everything-in-order`)).toEqual([]);
});
