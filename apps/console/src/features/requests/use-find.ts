"use client";
import { useQueryClient } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { useState } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC, useTRPCClient } from "@/live/trpc";

/** Navigates to the search result; `fault` explains a failure. */
export function useFind(onFound?: () => void) {
  const router = useRouter();
  const trpc = useTRPC();
  const client = useTRPCClient();
  const queryClient = useQueryClient();
  const [fault, setFault] = useState<string | null>(null);
  const find = async (typed: string) => {
    try {
      const { lookUp } = await import("./look-up");
      const found = await lookUp(typed, trpc, client, queryClient);
      if ("sentence" in found) return setFault(found.sentence);
      setFault(null);
      router.push(found.address);
      onFound?.();
    } catch (error) {
      setFault(problemOf(error).sentence);
    }
  };
  return { fault, find: (typed: string) => void find(typed), clear: () => setFault(null) };
}
