/** A program that uses the names which the manual of 0.4.0 shows compiles against the public entry points. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";

const EXPORTS = {
  application: `all, callResult, CODE_MAILS_MAX, conserves, counts, defineAcceptance, defineContract, defineExecution,
    defineUpgrades, emits, hmacSha256, InvariantViolated, jsonEqual, md5, must, objectName, onlyChanges, plainText,
    PUBLIC_URL_LENGTH_MAX, publicUrl, randomField, Refusal, resultsIn, secret, sha1, sha256, sha512, unchanged,
    type AcceptanceView, type InputOf, type ValueOf`,
  client: `CallError, createClient, runLoad, type Answer, type CallOptions, type Client, type ClientOptions,
    type InputOf as ClientInputOf, type RefusalOf, type ReplyOf`,
  test: "arbitraryOf, attack, attackFolder, inputsOf, requestsOf, TestKit, type Scenarios",
};

/** By type: the members that the manual shows. */
const MEMBERS = {
  "application.ContractDefinition":
    "cors derived effects errors genesis guards name objects operations refusals title users version",
  "application.ObjectDefinition": `anyKey confidential correlation deletable immutable indexes key linked lookups noOverlap
    reindex schema sensitive title transitions unique version`,
  "application.OperationDefinition": `access account allow cpuMs deadlineMs derived description effects guard holdMs home
    input onConflict onQuarantine output readOnly refusals route sensitive title`,
  "application.AccessDefinition": `above after as below complete count distinct field find internal limit max min mode
    object offset order orders orRefuse query sets sort sum unless when where`,
  "application.OperationRoute": "body csv method path query status verify",
  "application.CallOptions": "body headers idempotencyHeader keyLifetimeSeconds path",
  "application.Transaction<never>": "append create delete emit get set",
  "application.ExecutionContext": "data id nameOf newId newNumber now principal refuse requestId user",
  "application.AcceptanceView":
    "after before data effects input nameOf now operation principal reads reply touched user",
  "application.ObjectsView": "get getOrThrow",
  "application.PolicyView": "caller data dataAfter now principal user value",
  Client: "call close lookUp refusalOf run",
  ClientOptions: "attemptLimitMs ca connectionsMax fetch key localAddress url",
  CallOptions: "deadlineMs idempotencyKey signal traceparent",
  Answer:
    "attempts body constraint headers held idempotencyKey kind refusal replayed reply requestId retryAfterMs status",
  CallError: "constraint constraintKind isRetryable objectType operation outcome refusal status",
  TestKit: "answerCall contract effects execute judge objects receiveWebhook run runScheduled value",
  "test.Trial": "code effects outcome record reply user",
  "test.TrialRequest": "now principal roles user",
  "test.AttackOptions": "cases folder mutants onSurvivors scenarios seed",
  "test.AttackReport":
    "acceptanceMutants appendableReplies mutants neverSucceeded operations otherCallers stateChanging stoppedBySchema",
};

const MOCK = `declare const mock: Omit<Client, "run" | "refusalOf">;
await runLoad({ kind: "closed", callers: 1, durationMs: 1, deadlineMs: 1, makeOperation: () => undefined, clients: [mock] });`;

test("the names in the manual of 0.4.0 compile", { timeout: 60_000 }, () => {
  // The folder is inside the repository, so that the program finds the packages.
  mkdirSync(join(projectRoot, ".turbo"), { recursive: true });
  const folder = mkdtempSync(join(projectRoot, ".turbo", "names-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const imports = Object.entries(EXPORTS).map(
    ([entry, names]) => `import * as ${entry} from "redoubt/${entry}";\nimport { ${names} } from "redoubt/${entry}";`,
  );
  const members = Object.entries(MEMBERS).map(
    ([type, names]) => `${JSON.stringify(names.split(/\s+/))} satisfies (keyof ${type})[];`,
  );
  writeFileSync(join(folder, "program.ts"), [...imports, ...members, MOCK].join("\n"));

  // Each entry point of the installed package is mapped to the source of its types.
  const { exports } = JSON.parse(readFileSync(join(projectRoot, "package.json"), "utf8"));
  const sourceOf = (entry: string): string =>
    exports[`./${entry}`].types.replace(/^\.\/dist\/(.*)\/dist\/(.*)\.d\.ts$/, "../../$1/src/$2.ts");
  const paths = Object.fromEntries(Object.keys(EXPORTS).map((entry) => [`redoubt/${entry}`, [sourceOf(entry)]]));
  const compilerOptions = {
    noEmit: true,
    declaration: false,
    noUnusedLocals: false,
    customConditions: ["source"],
    paths,
  };
  const settings = { extends: "../../tooling/tsconfig/node.json", compilerOptions };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(settings));
  const tsc = join(projectRoot, "node_modules/typescript/bin/tsc");
  const { status, stdout } = spawnSync(process.execPath, [tsc, "-p", folder], { encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});
