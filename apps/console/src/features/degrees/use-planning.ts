"use client";
/** The one change that is being planned. Each choice of a size asks for a preview, and the newest answer counts. */
import type { FeedComponent } from "@redoubt/shared";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import type { DegreePlan } from "@/live/types";

export type Planning = ReturnType<typeof usePlanning>;

export const stepperId = (component: FeedComponent): string => `size-of-${component}`;

const requestFor = (component: FeedComponent, target: number) => ({ component, unit: "count", target }) as const;

const effectsOf = ({ version, steps, availability, durability, domains }: DegreePlan): string =>
  JSON.stringify([
    version,
    steps.map(({ action, server, node }) => [action, server, node]),
    availability.ok,
    durability.ok,
    domains?.ok,
  ]);

export function usePlanning() {
  const trpc = useTRPC();
  const { degrees } = useTRPCClient();
  const queryClient = useQueryClient();
  const [choice, setChoice] = useState<{ component: FeedComponent; target: number }>();
  /** It stays while the next one is made, so that the picture does not flicker. */
  const [plan, setPlan] = useState<DegreePlan>();
  const planning = useMutation({
    mutationFn: (request: ReturnType<typeof requestFor>) => degrees.preview.query(request),
    meta: { changesNothing: true },
  });
  const onSettled = () =>
    Promise.all(
      [trpc.degrees.pathKey(), trpc.cluster.status.queryKey()].map((queryKey) =>
        queryClient.invalidateQueries({ queryKey }),
      ),
    );
  /** Resolves with a plan that differs from the one that was shown, instead of applying it. */
  const applyShown = async (shown: DegreePlan): Promise<DegreePlan | undefined> => {
    const saved = await degrees.plan.mutate(requestFor(shown.component, shown.to.wanted));
    if (effectsOf(saved) !== effectsOf(shown)) return saved;
    await degrees.applyPlan.mutate({ planId: saved.planId, version: saved.version });
    return undefined;
  };
  const applying = useMutation({ mutationFn: applyShown, onSettled });
  const discard = (): void => {
    setChoice(undefined);
    setPlan(undefined);
    planning.reset();
    applying.reset();
  };
  /** The plan's buttons disappear, so the focus returns to where the change began. */
  const close = (): void => {
    if (choice) document.getElementById(stepperId(choice.component))?.focus();
    discard();
  };
  return {
    choice,
    plan,
    isBusy: planning.isPending || applying.isPending,
    isRevised: applying.data !== undefined,
    isApplying: applying.isPending,
    error: planning.error ?? applying.error,
    discard,
    close,
    choose(component: FeedComponent, target: number): void {
      setChoice({ component, target });
      applying.reset();
      planning.mutate(requestFor(component, target), { onSuccess: setPlan, onError: () => setPlan(undefined) });
    },
    apply(shown: DegreePlan): void {
      applying.mutate(shown, { onSuccess: (revised) => (revised ? setPlan(revised) : close()) });
    },
  };
}
