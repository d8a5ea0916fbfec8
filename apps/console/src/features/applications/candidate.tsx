"use client";
/** Loads a bundle as the candidate for replays, or unloads it. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { ConfirmButton } from "@/ui/forms/confirm";
import { usePermission } from "../shell/use-permission";

const reason = "requested in the console";

export function CandidateButton({ hash, isCandidate }: { hash: string; isCandidate: boolean }) {
  const trpc = useTRPC();
  const queries = useQueryClient();
  const mayLoad = usePermission("application.deploy");
  const onSuccess = () => queries.invalidateQueries({ queryKey: trpc.applications.status.queryKey() });
  const load = useMutation(trpc.applications.loadCandidate.mutationOptions({ onSuccess }));
  const unload = useMutation(trpc.applications.unloadCandidate.mutationOptions({ onSuccess }));
  if (!mayLoad) return null;
  const { error, isPending } = isCandidate ? unload : load;
  return (
    <>
      <ConfirmButton
        size="sm"
        disabled={isPending}
        question={isCandidate ? "Unload the candidate?" : "Load this version as the candidate?"}
        consequence={
          isCandidate
            ? "Requests can no longer be replayed on it."
            : "It serves no requests, and replaces any other candidate."
        }
        action={isCandidate ? "Unload" : "Load"}
        onConfirm={() => (isCandidate ? unload.mutate({ reason }) : load.mutate({ hash, reason }))}
      >
        {isCandidate ? "Unload" : isPending ? "Loading…" : "Load as candidate"}
      </ConfirmButton>
      {error !== null && <Banner tone="bad" title={problemOf(error).sentence} urgent className="mt-1 w-full" />}
    </>
  );
}
