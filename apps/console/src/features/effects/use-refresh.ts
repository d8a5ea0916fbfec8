"use client";
import { useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";

/** Reloads everything the page shows; for `onSettled` of its mutations. */
export function useRefresh(): () => void {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  return () => void queryClient.invalidateQueries({ queryKey: trpc.effects.pathKey() });
}
