"use client";
/** The steps of the tour. Each acts on a click, and then opens the page that shows its result. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { problemOf } from "@/live/problem";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { useChecklist } from "../overview/checklist";
import type { TourState } from "./use-tour";

export interface Step {
  readonly title: string;
  readonly hint: string;
  readonly isDone: boolean;
  readonly isPending: boolean;
  readonly run: () => void;
}

const REPLICAS = 5;

function useGrowth() {
  const [trpc, router] = [useTRPC(), useRouter()];
  const replicas = useQuery(trpc.cluster.status.queryOptions()).data?.degrees["state-replica"];
  const show = () => router.push("/replication");
  const apply = useMutation(trpc.degrees.applyPlan.mutationOptions(useRefresh(trpc.degrees.pathKey(), show)));
  const plan = useMutation(
    trpc.degrees.plan.mutationOptions({
      onSuccess: ({ planId, version, blockers }) => blockers.length === 0 && apply.mutate({ planId, version }),
    }),
  );
  const isAsked = (replicas?.wanted ?? 0) >= REPLICAS;
  const step: Step = {
    title: "Grow to five replicas",
    hint: "Two of them may then fail or lie.",
    isDone: isAsked && (replicas?.live ?? 0) >= REPLICAS,
    isPending: plan.isPending || apply.isPending,
    run: isAsked ? show : () => plan.mutate({ component: "state-replica", unit: "count", target: REPLICAS }),
  };
  const blocker = plan.data?.blockers[0];
  return { step, calls: [plan, apply], blocker: blocker && `${blocker.sentence} ${blocker.remedy}` };
}

export function useSteps({ done, hasTraffic }: TourState): { steps: Step[]; problem: string | undefined } {
  const [trpc, router] = [useTRPC(), useRouter()];
  const { onSettled } = useRefresh(trpc.tour.pathKey());
  const toReview = {
    onSettled,
    onSuccess: ({ requestId }: { requestId: string }) => router.push(`/quarantine/${requestId}`),
  };
  const start = useMutation(trpc.tour.startTraffic.mutationOptions({ onSettled }));
  const stop = useMutation(trpc.tour.stopTraffic.mutationOptions({ onSettled }));
  const exploit = useMutation(trpc.tour.sendExploit.mutationOptions(toReview));
  const hold = useMutation(trpc.tour.holdTransfer.mutationOptions(toReview));
  const crash = useMutation(trpc.tour.crashReplica.mutationOptions({ onSettled }));
  const growth = useGrowth();
  const isSubscribed = useChecklist()?.some(({ name, state }) => name === "subscription" && state === "done");
  const stepOf = (
    name: TourState["done"][number],
    call: { isPending: boolean; mutate: (input: Record<string, never>) => void },
  ) => ({
    isDone: done.includes(name),
    isPending: call.isPending,
    run: () => call.mutate({}),
  });
  const steps: Step[] = [
    {
      title: "Subscribe to alerts",
      hint: "No mail server is needed to try it.",
      isDone: isSubscribed === true,
      isPending: false,
      run: () => router.push("/alerts"),
    },
    hasTraffic
      ? { title: "Stop sample traffic", hint: "It is running, for up to ten minutes.", ...stepOf("traffic", stop) }
      : { title: "Start sample traffic", hint: "Ten requests a second, as from a shop.", ...stepOf("traffic", start) },
    { title: "Send the exploit", hint: "It takes over a server and forges money.", ...stepOf("exploit", exploit) },
    { title: "Hold a large transfer", hint: "A rule stops it until you release it.", ...stepOf("hold", hold) },
    {
      title: "Crash a replica",
      hint: "It is down for 20 s and raises an alert. Service goes on.",
      ...stepOf("crash", crash),
    },
    growth.step,
  ];
  const [latest] = [start, stop, exploit, hold, crash, ...growth.calls].sort((a, b) => b.submittedAt - a.submittedAt);
  const blocker = latest === growth.calls[0] ? growth.blocker : undefined;
  return { steps, problem: latest?.error ? problemOf(latest.error).sentence : blocker };
}
