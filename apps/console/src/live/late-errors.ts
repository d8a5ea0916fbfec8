import type { MutationCache } from "@tanstack/react-query";

/**
 * Reports the error of each change whose form is gone when the answer arrives. The user may have closed it, or the live
 * feed may have removed the row that it belonged to. Returns the function that stops the reports.
 */
export function watchLateErrors(cache: MutationCache, report: (error: Error) => void): () => void {
  const withoutForm = new WeakSet<object>();
  return cache.subscribe((event) => {
    if (event.type === "observerRemoved" && !event.observer.hasListeners()) withoutForm.add(event.mutation);
    if (event.type === "observerAdded") withoutForm[event.observer.hasListeners() ? "delete" : "add"](event.mutation);
    if (event.type === "updated" && event.action.type === "error" && withoutForm.has(event.mutation))
      report(event.action.error);
  });
}
