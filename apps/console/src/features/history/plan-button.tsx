"use client";
import { useMutation } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { parseAsBoolean, useQueryState } from "nuqs";
import { useTRPC } from "@/live/trpc";
import { Button, type ButtonLook } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { usePermission } from "../shell/use-permission";
import type { Selection } from "./types";

/** Options for a mutation that makes a plan: the page then shows it. */
export function useShowPlan(): { onSuccess: (repair: { id: number }) => void } {
  const router = useRouter();
  return { onSuccess: ({ id }) => router.push(`/history?repair=${id}`) };
}

interface PlanButtonProps {
  selection: Selection;
  /** Runs the selected requests again instead of removing them. */
  redo?: boolean;
  look?: ButtonLook;
  children: string;
}

/** Whether new plans also remove the requests that fail when they are executed again. */
export const useDropConflicts = () => useQueryState("drop-conflicts", parseAsBoolean.withDefault(false));

export function PlanButton({ selection, redo = false, look = "primary", children }: PlanButtonProps) {
  const plan = useMutation(useTRPC().repairs.plan.mutationOptions(useShowPlan()));
  const [dropConflicts] = useDropConflicts();
  if (!usePermission("repair.plan")) return null;
  return (
    <>
      <Button look={look} disabled={plan.isPending} onClick={() => plan.mutate({ selection, redo, dropConflicts })}>
        {children}
      </Button>
      <ErrorText error={plan.error} />
    </>
  );
}
