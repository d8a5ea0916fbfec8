/** One click has one effect, on any button: the manager runs each idempotency key once, and a repeat gets the same key. */
import type { MutationCache } from "@tanstack/react-query";

/** The same change is a repeat for this long after its answer, as with a double tap or a bouncing key. */
const ANSWERED_MS = 500;
/** Without an answer, it is one for as long as somebody might take to try again. */
const UNANSWERED_MS = 10 * 60_000;
const RETRY_PAUSES_MS = [250, 1_000, 3_000];

interface Sent {
  readonly key: string;
  repeatsUntil: number;
  /** Nobody is waiting for its answer. */
  isOver: boolean;
}

type Fetch = (url: RequestInfo | URL, init?: object) => Promise<Response>;

/** `crypto.randomUUID` is missing on a page that is served without TLS. */
const newKey = (): string => crypto.getRandomValues(new Uint32Array(6)).join("-");

/** A `fetch` for mutations. It adds the idempotency key, and repeats a call whose answer was lost. */
export function keyedFetch(send: typeof fetch = (url, init) => fetch(url, init)): Fetch {
  const recent = new Map<string, Sent>();
  return async (url, init: RequestInit = {}) => {
    for (const [call, { repeatsUntil }] of recent) if (repeatsUntil <= Date.now()) recent.delete(call);
    const call = `${url} ${init.body}`;
    const sent = recent.get(call) ?? { key: newKey(), repeatsUntil: 0, isOver: false };
    recent.set(call, Object.assign(sent, { repeatsUntil: Date.now() + UNANSWERED_MS, isOver: false }));
    const headers = { ...init.headers, "idempotency-key": sent.key };
    const response = await withRetries(() => send(url, { ...init, headers })).finally(() => {
      sent.isOver = true;
    });
    if (response.headers.has("idempotent-replayed")) {
      // After another change, the same one is meant anew: pause, resume, pause.
      for (const [other, each] of recent) if (each.isOver && each !== sent) recent.delete(other);
      sent.repeatsUntil = response.ok ? Date.now() + ANSWERED_MS : 0;
    } else if (response.ok) recent.delete(call);
    return response;
  };
}

async function withRetries(send: () => Promise<Response>): Promise<Response> {
  for (const pauseMs of RETRY_PAUSES_MS) {
    const response = await send().catch(() => undefined);
    // A proxy reports a lost answer in HTML or in plain text.
    if (response && (response.status < 500 || response.headers.get("content-type")?.includes("json"))) return response;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
  return send();
}

/**
 * Drops the rest of a double click whose first click began a mutation. By then the button may have turned into its
 * opposite, or the next row's may have moved under the pointer. Returns the function that stops it.
 */
export function ignoreSecondClicks(page: EventTarget, mutations: MutationCache): () => void {
  let hasMutated = false;
  const onClick = (event: Event): void => {
    if ((event as MouseEvent).detail === 1) hasMutated = false;
    if (!hasMutated || (event as MouseEvent).detail < 2) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  page.addEventListener("click", onClick, { capture: true });
  const unsubscribe = mutations.subscribe((event) => {
    hasMutated ||= event.type === "added" && event.mutation.meta?.changesNothing !== true;
  });
  return () => {
    page.removeEventListener("click", onClick, { capture: true });
    unsubscribe();
  };
}
