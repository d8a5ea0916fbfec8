"use client";
/** Options for a mutation that reload the queries under `queryKey` afterwards, whatever its outcome. */
import { type QueryKey, useQueryClient } from "@tanstack/react-query";

/** The mutation stays pending until they are reloaded. */
export function useRefresh(queryKey: QueryKey, onSuccess?: () => void) {
  const queryClient = useQueryClient();
  return { onSuccess, onSettled: () => queryClient.invalidateQueries({ queryKey }) };
}

/** Does not wait for the reload. `gcTime: 0` keeps a new key or token out of the cache once its dialog closes. */
export function useBackgroundRefresh(queryKey: QueryKey, onSuccess?: () => void) {
  const { onSettled } = useRefresh(queryKey);
  return { gcTime: 0, onSuccess, onSettled: () => void onSettled() };
}
