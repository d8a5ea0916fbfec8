/** One HTTP request to a process that is starting. */
import { get } from "node:http";

/** A page's first rendering is slow on a busy machine, and a repeated request would only add to the load. */
const ANSWER_LIMIT_MS = 30_000;

/** The status of the answer, or why there is none. Always resolves: within the limit, and at once when interrupted. */
export function probe(url: string, interrupted: AbortSignal, limitMs = ANSWER_LIMIT_MS): Promise<number | string> {
  return new Promise((resolve) => {
    const finish = (outcome: number | string): void => {
      clearTimeout(timer);
      resolve(outcome);
    };
    const request = get(url, { agent: false, signal: interrupted }, (response) =>
      response
        .resume()
        .once("close", () => finish(response.complete ? (response.statusCode ?? 0) : "a partial answer")),
    );
    const timer = setTimeout(() => {
      finish(`no answer within ${limitMs / 1000} s`);
      request.destroy();
    }, limitMs);
    request.on("error", ({ code, message }: NodeJS.ErrnoException) =>
      finish(code === "ECONNREFUSED" ? "a refused connection" : `the error ${code ?? message}`),
    );
  });
}
