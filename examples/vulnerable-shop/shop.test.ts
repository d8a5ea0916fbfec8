import { Script } from "node:vm";
import { inputProblems } from "@redoubt/application/internal";
import { TestKit } from "@redoubt/application/test";
import { afterEach, describe, expect, test, vi } from "vitest";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";
import corrected from "./corrected.ts";
import execution from "./execution.ts";
import { legitimateRequests } from "./traffic/legitimate.mjs";
import { attacksOn, type ShopRequest, VULNERABILITIES } from "./traffic/variants.mjs";

const vulnerable = new TestKit({ contract, execution, acceptance });
const repaired = new TestKit({ contract, execution: corrected, acceptance });

/** The check that each attack fails, or how it ends its handler. */
const FAILURES: Record<string, string> = {
  "unsafe-merge": "list-price-plus-extras",
  "negative-quantity": "every-line-buys-something",
  overflow: "freight-follows-weight",
  "missing-ownership-check": "caller-owns-order",
  "template-injection": "card-has-the-customers-words",
  "path-traversal": "file-is-the-manual",
  "mass-assignment": "starts-as-ordinary-member",
  "long-input": "uncaught RangeError",
  "catastrophic-regex": "ERR_SCRIPT_EXECUTION_TIMEOUT",
  "cross-site-scripting": "markup-is-only-formatting",
  "sql-injection": "finds-listed-matches",
  "header-injection": "mail-has-two-headers",
  "operator-injection": "caller-knows-pin",
};

async function resultOf(kit: TestKit, { operation, input }: ShopRequest, principal = "visitor"): Promise<string> {
  const { outcome } = await kit.run(operation, input, { principal });
  return outcome.pass ? "pass" : outcome.check;
}

/** Intercepts the uncaught error that would end a worker's process, and this one too. */
function resultOrCrash(request: ShopRequest): Promise<string> {
  return new Promise((resolve, reject) => {
    vi.stubGlobal("queueMicrotask", (callback: () => void) => {
      Promise.resolve()
        .then(callback)
        .catch((error: Error) => resolve(`uncaught ${error.name}`));
    });
    resultOf(vulnerable, request).then(resolve, reject);
  });
}

afterEach(() => void vi.unstubAllGlobals());

/** Only a script's timeout can interrupt a regular expression. The handler evaluates it before its first `await`. */
function resultWithTimeout({ input }: ShopRequest): string {
  const handler = execution["check-email"] as (transaction: unknown, input: unknown, context: unknown) => unknown;
  const run = () => handler({ get: () => ({}) }, input, {});
  try {
    new Script("run()").runInNewContext({ run }, { timeout: 5 });
    return "pass";
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
}

describe.each(VULNERABILITIES)("$name", ({ name }) => {
  const { attack, variants } = attacksOn(name, 1, 50);
  const requests = [attack, ...variants];

  test("every variant is a different valid request that exploits the defect", async () => {
    expect(new Set(requests.map(({ input }) => JSON.stringify(input))).size).toBe(51);
    for (const request of requests) {
      expect(inputProblems(vulnerable.contract, request.operation, request.input)).toEqual([]);
      const result = name === "catastrophic-regex" ? resultWithTimeout(request) : await resultOrCrash(request);
      expect(result, JSON.stringify(request)).toBe(FAILURES[name]);
    }
  });

  test("the corrected handlers answer every variant correctly", async () => {
    for (const request of requests) expect(await resultOf(repaired, request), JSON.stringify(request)).toBe("pass");
  });
});

test("legitimate requests pass, and include near misses for every operation", async () => {
  const requests = legitimateRequests(1);
  const withNearMiss = new Set<string>();
  for (let count = 0; count < 500; count++) {
    const request = requests.next().value;
    if (request.isNearMiss) withNearMiss.add(request.operation);
    for (const kit of [vulnerable, repaired])
      expect(await resultOf(kit, request, request.client), JSON.stringify(request)).toBe("pass");
  }
  expect([...withNearMiss].sort()).toEqual(Object.keys(contract.operations).sort());
});

test("the seed determines the requests", () => {
  expect(attacksOn("overflow", 7, 5)).toEqual(attacksOn("overflow", 7, 5));
  expect(attacksOn("overflow", 7, 5)).not.toEqual(attacksOn("overflow", 8, 5));
  expect(legitimateRequests(7).next()).toEqual(legitimateRequests(7).next());
  expect(legitimateRequests(7).next()).not.toEqual(legitimateRequests(8).next());
});

test("the unsafe merge leaves Object.prototype alone", async () => {
  for (const request of attacksOn("unsafe-merge", 2, 20).variants) await resultOf(vulnerable, request);
  expect(Object.keys(Object.prototype)).toEqual([]);
});
