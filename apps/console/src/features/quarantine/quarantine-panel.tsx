"use client";
/** The inbox: the list of quarantined requests beside the one that is being reviewed. A phone shows one of the two. */
import { ChevronDown, ChevronLeft, ChevronUp } from "lucide-react";
import { type RefObject, useEffect, useLayoutEffect, useRef, useState } from "react";
import { formatCount } from "@/text/format";
import { Button } from "@/ui/button";
import { classes } from "@/ui/classes";
import { CommandLine } from "@/ui/hash";
import { Unavailable } from "@/ui/unavailable";
import { FilterBar } from "./list/filter-bar";
import { writeFilters } from "./list/filters";
import { ItemPanel } from "./item-panel";
import { LastDecision, RecentJobs } from "./jobs";
import { rowIndexOf } from "./list/queue";
import { QueuePanel } from "./list/queue-panel";
import { keys, Shortcuts } from "./shortcuts";
import { type Inbox, useInbox } from "./use-inbox";

/** Sets `--top` to the element's distance from the top of the page, which banners change. */
function useTop(): RefObject<HTMLDivElement | null> {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const measure = () => {
      const top = (element.current?.getBoundingClientRect().top ?? 0) + window.scrollY;
      element.current?.style.setProperty("--top", `${Math.ceil(top)}px`);
    };
    measure();
    // Not in the observer's own turn, because the new height resizes the body again.
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(document.body);
    if (element.current?.previousElementSibling) observer.observe(element.current.previousElementSibling);
    return () => observer.disconnect();
  }, []);
  return element;
}

export function QuarantinePanel() {
  const inbox = useInbox();
  const { data, error, filters, isAddressed, shownId } = inbox;
  const frame = useTop();
  return (
    <>
      <header className={classes("mb-3 flex flex-wrap items-center gap-2", isAddressed && "max-lg:sr-only")}>
        <h1 className="mr-auto font-semibold text-xl tracking-tight">Quarantine</h1>
        <div className={classes("contents", isAddressed && "max-lg:hidden")}>
          <FilterBar filters={filters} onChange={inbox.filter}>
            <RecentJobs />
            <Shortcuts />
          </FilterBar>
        </div>
      </header>
      <div
        ref={frame}
        className="grid grid-cols-[minmax(0,1fr)] rounded-md border border-line bg-surface lg:h-[calc(100dvh-var(--top,180px)-24px)] lg:min-h-[440px] lg:grid-cols-[minmax(320px,36%)_minmax(0,1fr)] lg:grid-rows-[minmax(0,1fr)] lg:overflow-hidden"
      >
        <div className={classes("flex min-h-0 flex-col border-line lg:border-r", isAddressed && "max-lg:hidden")}>
          {data === undefined ? (
            <div className="p-3">
              <Unavailable error={error} what="the quarantine" />
            </div>
          ) : (
            <QueuePanel key={inbox.query} inbox={inbox} asOf={data.asOf} empty={<Nothing inbox={inbox} />} />
          )}
        </div>
        <div className={classes("flex min-h-0 flex-col", !isAddressed && "max-lg:hidden")}>
          {shownId === null ? <Introduction /> : <Review inbox={inbox} requestId={shownId} />}
        </div>
      </div>
    </>
  );
}

function Review({ inbox, requestId }: { inbox: Inbox; requestId: string }) {
  const { rows, offset, rowCount, previous, next, lastDecision } = inbox;
  const [showsEvidence, setShowsEvidence] = useState(false);
  const index = rowIndexOf(rows, requestId);
  const [firstId] = useState(requestId);
  const [hasMoved, setMoved] = useState(false);
  if (requestId !== firstId && !hasMoved) setMoved(true);
  // A phone scrolls the whole page.
  useEffect(() => {
    if (requestId !== firstId || hasMoved) window.scrollTo(0, 0);
  }, [requestId, firstId, hasMoved]);
  const step = (title: string, key: string, target: string | undefined, Icon: typeof ChevronUp) => (
    <Button
      look="ghost"
      size="icon"
      aria-label={title}
      aria-keyshortcuts={key}
      title={`${title} (${key})`}
      disabled={target === undefined}
      onClick={() => inbox.stepTo(target)}
    >
      <Icon aria-hidden className="size-4" />
    </Button>
  );
  return (
    <section aria-label="Review" className="flex min-h-0 flex-1 flex-col">
      <div className="flex shrink-0 flex-wrap items-center gap-x-1 border-line border-b px-2 py-1.5 lg:h-11 lg:flex-nowrap lg:py-0 lg:pl-5">
        <Button look="ghost" size="sm" className="pl-1 lg:hidden" onClick={() => inbox.open(null)}>
          <ChevronLeft aria-hidden className="size-4" />
          All requests
        </Button>
        <div role="status" className="min-w-0 text-xs max-lg:order-last max-lg:w-full max-lg:px-2 lg:flex-1">
          {lastDecision?.requests.every((each) => each.requestId !== requestId) && (
            <LastDecision done={lastDecision} onOpen={inbox.open} />
          )}
        </div>
        <span className="ml-auto whitespace-nowrap px-1 text-ink-faint text-xs">
          {index >= 0 && `${formatCount(offset + index + 1)} of ${formatCount(rowCount)}`}
        </span>
        {step("Previous request", keys.previous, previous, ChevronUp)}
        {step("Next request", keys.next, next, ChevronDown)}
      </div>
      <ItemPanel
        key={requestId}
        requestId={requestId}
        inbox={inbox}
        takesFocus={hasMoved}
        showsEvidence={showsEvidence}
        onShowEvidence={setShowsEvidence}
      />
    </section>
  );
}

function Nothing({ inbox: { filters, data } }: { inbox: Inbox }) {
  const isFiltered = writeFilters({ ...filters, by: null }) !== "";
  const decided = data ? data.counts.confirmed + data.counts.rejected + data.counts.released : 0;
  return (
    <div className="m-auto px-6 py-12 text-center">
      <p className="font-medium">{isFiltered ? "Nothing matches these filters" : "Nothing to review"}</p>
      <p className="mt-1 text-balance text-ink-soft">
        New requests appear here at once.
        {!isFiltered && decided > 0 && ` The state “All” shows the ${formatCount(decided)} decided so far.`}
      </p>
    </div>
  );
}

function Introduction() {
  return (
    <div className="m-auto flex w-full max-w-md flex-col gap-3 p-6 text-ink-soft">
      <p className="text-balance">
        A request that fails a check, or matches a signature or a rule, is stopped before it changes anything. Here you
        see why, and run or reject it.
      </p>
      <CommandLine command="npx redoubt quarantine list" />
    </div>
  );
}
