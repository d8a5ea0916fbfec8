"use client";
/** The tour of the example bank, at the top of the Overview. */
import { useMutation } from "@tanstack/react-query";
import { Check, LoaderCircle, X } from "lucide-react";
import { useQueryState } from "nuqs";
import { useEffect } from "react";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { classes } from "@/ui/classes";
import { ErrorText } from "@/ui/error-text";
import { type Step, useSteps } from "./use-steps";
import { type TourState, useTour } from "./use-tour";

export function Tour() {
  const trpc = useTRPC();
  const state = useTour();
  const { mutate, error } = useMutation(trpc.tour.hide.mutationOptions(useRefresh(trpc.tour.pathKey())));
  const [action, setAction] = useQueryState("action");
  useEffect(() => {
    if (action !== "tour" || state === undefined) return;
    void setAction(null);
    if (state.isHidden) mutate({ isHidden: false });
  }, [action, setAction, state, mutate]);
  if (state === undefined || state.isHidden) return null;
  return (
    <section aria-label="Tour" className="mb-3 overflow-hidden rounded-md border border-accent/40 bg-surface">
      <div className="flex h-8 items-center gap-2 bg-accent-soft pr-1 pl-3">
        <h2 className="font-semibold">Take the tour</h2>
        <p className="min-w-0 flex-1 truncate text-ink-soft text-xs max-sm:invisible">
          Each step acts on this cluster and its example bank.
        </p>
        <ErrorText error={error} className="truncate" />
        <button
          type="button"
          aria-label="Hide the tour"
          title="Hide the tour. The search finds it again."
          onClick={() => mutate({ isHidden: true })}
          className="inline-flex size-6 shrink-0 items-center justify-center rounded-sm text-ink-soft hover:bg-hover hover:text-ink"
        >
          <X aria-hidden className="size-4" />
        </button>
      </div>
      <Steps state={state} />
    </section>
  );
}

function Steps({ state }: { state: TourState }) {
  const { steps, problem } = useSteps(state);
  const next = steps.find(({ isDone }) => !isDone);
  return (
    <>
      <ol className="grid grid-cols-2 gap-px bg-line sm:grid-cols-3 xl:grid-cols-6">
        {steps.map((step, index) => (
          // The title of the traffic's step changes, and it must keep the focus.
          <li key={step.title.replace("Stop", "Start")} className="bg-surface">
            <StepButton step={step} number={index + 1} isNext={step === next} />
          </li>
        ))}
      </ol>
      {problem !== undefined && <Banner tone="bad" urgent title={inert(problem)} className="m-2" />}
    </>
  );
}

function StepButton({ step, number, isNext }: { step: Step; number: number; isNext: boolean }) {
  const { title, hint, isDone, isPending, run } = step;
  const look = isDone ? "bg-good-soft text-good" : isNext ? "bg-accent text-accent-ink" : "bg-idle-soft text-ink-soft";
  return (
    <button
      type="button"
      aria-disabled={isPending}
      onClick={({ detail: clicks }) => !isPending && clicks < 2 && run()}
      className="flex size-full gap-2 px-2.5 py-2 text-left outline-offset-[-2px] hover:bg-hover aria-disabled:cursor-progress"
    >
      <span
        aria-hidden
        className={classes("flex size-5 shrink-0 items-center justify-center rounded-full font-medium text-2xs", look)}
      >
        {isPending ? (
          <LoaderCircle className="size-3.5 animate-spin" />
        ) : isDone ? (
          <Check className="size-3.5" strokeWidth={2.5} />
        ) : (
          number
        )}
      </span>
      <span className="min-w-0">
        <span className="block font-medium max-sm:text-xs">{title}</span>
        <span className="block text-ink-soft text-xs leading-4 max-sm:hidden">{hint}</span>
        {isDone && <span className="sr-only">, done</span>}
      </span>
    </button>
  );
}
