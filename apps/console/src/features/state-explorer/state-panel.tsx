"use client";
import Link from "next/link";
import { useQueryStates } from "nuqs";
import { Button, buttonClasses } from "@/ui/button";
import { classes } from "@/ui/classes";
import { CommandLine } from "@/ui/hash";
import { PageHeader } from "@/ui/page";
import { ObjectsList } from "./objects-list";
import { addressOf, commandOf, lastMinutesOf, type Search, searchParsers } from "./search";
import { VersionsList } from "./versions-list";

export function StatePanel() {
  const [search, change] = useQueryStates(searchParsers);
  return (
    <>
      <PageHeader
        title="State"
        sentence="Every object of the application with all its versions: the request, execution server and testers behind each, and which replicas agree."
        actions={
          <Link href="/history" className={buttonClasses("secondary", "md")}>
            Check and repair the history
          </Link>
        }
      />
      <Kinds
        search={search}
        onLast={() => change(lastMinutesOf(search, Date.now()))}
        onClear={() => {
          void change(null);
          void change({ show: search.show });
        }}
      />
      {search.show === "objects" ? (
        <ObjectsList search={search} onChange={change} />
      ) : (
        <VersionsList search={search} onChange={change} />
      )}
      <div className="mt-6 max-w-xl">
        <CommandLine command={commandOf(search)} />
      </div>
    </>
  );
}

const kinds = [
  { show: "objects", title: "Objects" },
  { show: "versions", title: "Versions" },
  { show: "reads", title: "Reads" },
] as const;

interface KindsProps {
  search: Search;
  onLast: () => void;
  onClear: () => void;
}

function Kinds({ search, onLast, onClear }: KindsProps) {
  const { show } = search;
  const isFiltered = addressOf(search) !== addressOf({ show });
  return (
    <div className="mb-4 flex flex-wrap items-end justify-between gap-x-4 gap-y-2 border-line border-b">
      <nav aria-label="What to find" className="flex gap-5">
        {kinds.map((kind) => (
          <Link
            key={kind.show}
            // Writes and reads share the same filters.
            href={addressOf({
              ...(kind.show === "objects" || show === "objects" ? {} : search),
              show: kind.show,
            })}
            aria-current={kind.show === show ? "page" : undefined}
            className={classes(
              "-mb-px flex h-9 items-center border-b-2 px-0.5",
              kind.show === show
                ? "border-accent font-medium text-ink"
                : "border-transparent text-ink-soft hover:text-ink",
            )}
          >
            {kind.title}
          </Link>
        ))}
      </nav>
      <span className="mb-1 flex gap-2">
        {isFiltered && (
          <Button look="ghost" size="sm" onClick={onClear}>
            Clear filters
          </Button>
        )}
        <Button size="sm" onClick={onLast}>
          Last 10 minutes
        </Button>
      </span>
    </div>
  );
}
