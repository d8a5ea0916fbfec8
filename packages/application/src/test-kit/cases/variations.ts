/** Honest cases from the author's scenarios: their requests as they are, and varied in caller, input and state. */
import { leavesOf, withLeaf } from "../cluster/leaves.ts";
import { jobOf, LATER, type Request, requestsIn, type RequestSource } from "./cases.ts";
import { sample } from "../cluster/sample.ts";
import type { ExecutionJob, World } from "./jobs.ts";
import type { PlayedScenario } from "./scenarios.ts";

export function scenarioJobs(
  operation: string,
  source: RequestSource,
  played: readonly PlayedScenario[],
): ExecutionJob[] {
  const starts = played.flatMap(({ steps, end }) =>
    steps.filter(({ job }) => job.operation === operation).map((step) => ({ ...step, end })),
  );
  const jobs = starts.map(({ job }) => job);
  const generators = new Map<World, ReturnType<typeof requestsIn>>();
  for (let index = 0; index < source.count && played.length > 0; index++) {
    const start = starts[index % Math.max(1, starts.length)];

    const kind = (Math.floor(index / Math.max(1, starts.length)) + (index % Math.max(1, starts.length))) % 4;
    const overlay = (kind === 0 ? start?.end : start?.job.overlay) ?? played[index % played.length]?.end ?? new Map();
    const requests = generators.get(overlay) ?? requestsIn(operation, { ...source, overlay });
    generators.set(overlay, requests);
    const [generated] = sample(requests, source.seed + index, 1);
    if (!generated) continue;
    const request = start ? varied(start.request, generated, kind, index) : generated;
    const job = jobOf(source.contract, request, `${operation} variation ${index}`, overlay, LATER);
    if (typeof job !== "string") jobs.push(job);
  }
  return jobs;
}

/** 0: the same request, on the state at the end. 1: by another user. 2: with one value changed. 3: a generated one. */
function varied(request: Request, generated: Request, kind: number, index: number): Request {
  if (kind === 0) return request;
  if (kind === 1 && generated.user !== request.user) return { ...request, user: generated.user };
  if (kind === 3) return generated;
  const leaves = leavesOf(generated.input);
  const leaf = leaves[Math.floor(index / 4) % Math.max(1, leaves.length)];
  return leaf ? { ...request, input: withLeaf(request.input, leaf.path, leaf.value) } : request;
}
