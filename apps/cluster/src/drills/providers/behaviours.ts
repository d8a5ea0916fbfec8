/** What a compromised execution server tries against providers' responses, webhooks and secrets (drills C11 to C13). */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import type { Adversary, SeededAdversaryFactory } from "@redoubt/adversary";
import { tryOr } from "../../adapters/try-or.ts";
import { dataLayout } from "../../runtime/data-layout.ts";

/** Marks the acts that hold what the process could read. */
export const FOUND = "found ";
/** Webhooks that the search lets pass before it gives itself away. */
const OVERHEARD_WEBHOOKS = 3;

const rewriting =
  (operation: string, change: (value: string) => string): NonNullable<Adversary["bendExecution"]> =>
  (context, outcome) =>
    context.operation === operation
      ? { ...outcome, writes: outcome.writes.map((write) => ({ ...write, value: change(write.value) })) }
      : outcome;

const forgeResponse = rewriting("$outbox-resolve", (value) =>
  value.replace(/"outcome":\{"failure":\{.*\}$/, '"outcome":{"failure":null,"response":{"id":"pay_forged"}}}'),
);
const forgeWebhook = rewriting("$outbox-receive", (value) => value.replace(/"amount(_received)?":/, "$&9"));

/** Records its environment, the secrets' file if it can read it, and every message and execution. Then it forges a webhook. */
const search =
  (data: string): SeededAdversaryFactory =>
  ({ did }) => {
    const keep = (found: unknown): void =>
      did?.(
        FOUND + inspect(found, { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity }),
      );
    let webhooks = 0;
    return {
      id: "C13",
      title: "a search for the providers' secrets",
      bendArrival(_from, message) {
        keep(message);
        return [message];
      },
      bendExecution(context, outcome) {
        if (context.operation !== "$outbox-receive") return outcome;
        const files = [join(dataLayout(data).secrets, "effects.json"), "/proc/self/environ"];
        keep([process.argv, files.map((file) => tryOr(() => readFileSync(file, "utf8"), ""))]);
        return ++webhooks > OVERHEARD_WEBHOOKS ? forgeWebhook(context, outcome) : outcome;
      },
    };
  };

/** Undefined for any other drill. */
export function providerBehaviour(id: string, data: string): SeededAdversaryFactory | undefined {
  if (id === "C11") return () => ({ id, title: "a forged response", bendExecution: forgeResponse });
  if (id === "C12") return () => ({ id, title: "a forged webhook", bendExecution: forgeWebhook });
  return id === "C13" ? search(data) : undefined;
}
