/**
 * The author's own sequences of requests. Generated requests cannot guess a token or walk through a workflow; a scenario
 * does, and each of its requests becomes a starting point of the attack.
 */
import type { z } from "zod";
import type { ContractDefinition, OperationName, OutputOf } from "../../authoring/define-contract.ts";
import { conflictRefusal } from "../../engine/constraints/refusal-problem.ts";
import { factsOfTicket, newIdOf } from "../../model/names/request-facts.ts";
import { clientReplyOf } from "../cluster/accounts.ts";
import type { TrialRequest } from "../cluster/test-kit.ts";
import { type Bench, jobOf, type Request, runHonestly, timeOfStep } from "./cases.ts";
import { type ExecutionJob, withWritesOf, type World } from "./jobs.ts";

/** Runs one request of a scenario. `body` is a problem document when `status` is not 200; `newId` is the request's `$new`, and `code` the one that it mailed. */
type Run<Contract extends ContractDefinition> = <Name extends OperationName<Contract>>(
  operation: Name,
  input: z.input<Contract["operations"][Name]["input"]>,
  request?: TrialRequest,
) => Promise<{
  readonly status: number;
  readonly body: OutputOf<Contract, Name>;
  readonly newId: string;
  readonly code: string;
}>;

/** The default export of `scenarios.ts`: functions by name. Each starts from the contract's genesis objects. */
export type Scenarios<Contract extends ContractDefinition = ContractDefinition> = Readonly<
  Record<string, (run: Run<Contract>) => Promise<unknown>>
>;

/** The scenarios of any contract. */
export type AnyScenarios = Readonly<Record<string, (run: never) => Promise<unknown>>>;

export interface PlayedScenario {
  readonly steps: readonly { readonly request: Request; readonly job: ExecutionJob }[];
  /** The overlay after its last request. */
  readonly end: World;
}

/** Rejects, naming scenario and request, when an input is invalid, a handler throws or honest work is not accepted. */
export async function playScenarios(bench: Bench, scenarios: AnyScenarios): Promise<PlayedScenario[]> {
  const played: PlayedScenario[] = [];
  for (const [name, scenario] of Object.entries(scenarios)) {
    const steps: PlayedScenario["steps"][number][] = [];
    let overlay: World = new Map();
    const run = async (operation: string, input: unknown, caller: TrialRequest = {}) => {
      const place = `request ${steps.length + 1} (${operation})`;
      const request = { operation, input: structuredClone(input), ...caller };
      const job = jobOf(bench.contract, request, `${name} ${steps.length}`, overlay, timeOfStep(steps.length));
      if (typeof job === "string") throw new Error(`${place} is invalid: ${job}`);
      steps.push({ request, job });
      const record = await runHonestly(bench, job);
      if (overlay !== job.overlay) throw new Error(`${place} ran at the same time as another: await each one`);
      if ("kind" in record) {
        const body = record.conflict && conflictRefusal(bench.contract, operation, record.conflict);
        if (!body) throw new Error(`${place} failed: ${record.message}`);
        return { status: body.status, body, newId: newIdOf(factsOfTicket({ ...job, seed: job.requestId })), code: "" };
      }
      overlay = withWritesOf(overlay, record);
      const { reply, code = "" } = clientReplyOf(bench.contract, record, input);
      return { ...structuredClone(reply), newId: newIdOf(factsOfTicket(record)), code };
    };
    try {
      await scenario(run as never);
    } catch (error) {
      throw new Error(`scenario "${name}": ${error instanceof Error ? error.message : String(error)}`);
    }
    played.push({ steps, end: overlay });
  }
  return played;
}
