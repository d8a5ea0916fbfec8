"use client";
import { useInfiniteQuery, useMutation } from "@tanstack/react-query";
import { type FormEvent, useEffect } from "react";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { TextField } from "@/ui/field";
import { Empty } from "@/ui/page";
import { Time } from "@/ui/time";
import { useDraft } from "../shell/use-draft";
import { usePermission } from "../shell/use-permission";
import { AuditedValues } from "./audited-values";
import { ChangesTable } from "./changes-table";
import { filterFields, filterOf } from "./filter";
import { PlanButton } from "./plan-button";
import type { Filter } from "./types";

const PAGE = 50;

export function SearchSection() {
  const [typed, setTyped] = useDraft<Readonly<Record<string, string>>>("history fields", {});
  const [search, setSearch] = useDraft<{ filter: Filter; at: number } | null>("history search", null);
  const [selected, select] = useDraft<readonly string[]>("history selection", []);
  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    select([]);
    setSearch({ filter: filterOf(new FormData(event.currentTarget)), at: Date.now() });
  }
  return (
    <div className="flex flex-col gap-3">
      <form onSubmit={submit} className="grid grid-cols-2 items-end gap-3 md:grid-cols-4 xl:grid-cols-6">
        {filterFields.map((field) => (
          <TextField
            key={field.name}
            {...field}
            value={typed[field.name] ?? ""}
            onChange={({ target }) => setTyped({ ...typed, [field.name]: target.value })}
            className="min-w-0"
            autoComplete="off"
          />
        ))}
        <Button type="submit" className="justify-self-start">
          Search
        </Button>
      </form>
      {search && <Results key={search.at} {...search} ids={new Set(selected)} onSelect={select} />}
    </div>
  );
}

interface ResultsProps {
  filter: Filter;
  at: number;
  ids: ReadonlySet<string>;
  onSelect: (ids: readonly string[]) => void;
}

function Results({ filter, at, ids, onSelect }: ResultsProps) {
  const client = useTRPCClient();
  const mayPlan = usePermission("repair.plan");
  const { data, error, hasNextPage, fetchNextPage, isFetching } = useInfiniteQuery({
    queryKey: ["history search", at],
    queryFn: ({ pageParam: after }) => client.history.search.query({ filter, after, limit: PAGE }),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: ({ next }) => next,
    staleTime: "static",
    retry: false,
  });
  // One call reads the history for a few seconds, and may find nothing in that time.
  const isUnfinished = hasNextPage && !isFetching && error === null && data?.pages.at(-1)?.changes.length === 0;
  useEffect(() => {
    if (isUnfinished) void fetchNextPage();
  }, [isUnfinished, fetchNextPage]);
  const toggle = (id: string) => onSelect(ids.has(id) ? [...ids].filter((each) => each !== id) : [...ids, id]);
  const changes = data?.pages.flatMap((page) => page.changes) ?? [];
  const droppedBefore = data?.pages[0]?.droppedBefore;
  const { object, until } = filter;
  return (
    <>
      {changes.length > 0 && (
        <ChangesTable label="Changes found" changes={changes} selection={mayPlan ? { ids, toggle } : undefined} />
      )}
      {data && changes.length === 0 && !hasNextPage && <Empty title="No change matches" />}
      <ErrorText error={error} />
      <div className="flex flex-wrap items-center gap-2">
        {ids.size > 0 && (
          <PlanButton
            selection={{ requestIds: [...ids] }}
          >{`Plan to remove ${plural(ids.size, "selected change")}`}</PlanButton>
        )}
        {changes.length > 0 && Object.keys(filter).length > 0 && (
          <PlanButton look="secondary" selection={{ filter }}>
            Plan to remove all that match
          </PlanButton>
        )}
        {hasNextPage && !isFetching && <Button onClick={() => void fetchNextPage()}>Show later changes</Button>}
        <p role="status" className="text-ink-faint text-xs">
          {isFetching ? "Searching…" : data && `${plural(changes.length, "change")}, oldest first.`}
          {droppedBefore && (
            <>
              {" "}
              Retention has dropped the history before <Time iso={droppedBefore} />.
            </>
          )}
        </p>
      </div>
      {data && object && !object.endsWith("/") && until && <PastObject object={object} at={until} />}
    </>
  );
}

function PastObject({ object, at }: { object: string; at: string }) {
  const read = useMutation(useTRPC().history.object.mutationOptions({ gcTime: 0 }));
  const { data } = read;
  return (
    <AuditedValues
      label="Show the object at the end of this range"
      sending={read}
      isMasked={data !== undefined && data.maskedFields.length > 0}
      onRead={(reading, onSuccess) => read.mutate({ object, at, ...reading }, { onSuccess })}
    >
      {data && (
        <p className="break-all">
          {inert(object)} at <Time iso={at} />:{" "}
          {data.exists ? <code className="font-mono text-xs">{inert(data.text)}</code> : "it did not exist."}
        </p>
      )}
    </AuditedValues>
  );
}
