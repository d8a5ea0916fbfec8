"use client";
/** Loads a bundle as the candidate for replays, or unloads it. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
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
      <Button
        size="sm"
        disabled={isPending}
        onClick={() => (isCandidate ? unload.mutate({ reason }) : load.mutate({ hash, reason }))}
      >
        {isCandidate ? "Unload" : isPending ? "Loading…" : "Load as candidate"}
      </Button>
      {error !== null && <Banner tone="bad" title={problemOf(error).sentence} urgent className="mt-1 w-full" />}
    </>
  );
}
