"use client";
import { infiniteQueryOptions, useInfiniteQuery, useMutation, useQueryClient } from "@tanstack/react-query";
import { useEffect } from "react";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { TextField } from "@/ui/field";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Empty } from "@/ui/page";
import { Time } from "@/ui/time";
import { useFormDraft } from "../shell/use-draft";
import { usePermission } from "../shell/use-permission";
import { AuditedValues } from "./audited-values";
import { ChangesTable } from "./changes-table";
import { filterFields, filterOf } from "./filter";
import { PlanButton } from "./plan-button";
import type { Filter } from "./types";

const PAGE = 50;

type Search = { filter: Filter; at: number };

const searchQuery = (client: ReturnType<typeof useTRPCClient>, { filter, at }: Search) =>
  infiniteQueryOptions({
    queryKey: ["history search", at],
    queryFn: ({ pageParam: after }) => client.history.search.query({ filter, after, limit: PAGE }),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: ({ next }) => next,
    staleTime: "static",
    retry: false,
  });

export function SearchSection() {
  const [client, queryClient] = [useTRPCClient(), useQueryClient()];
  // The filter may name an end user, so it stays out of the URL.
  const form = useForm({
    filter: {} as Record<string, string>,
    search: null as Search | null,
    selected: [] as string[],
  });
  useFormDraft(form, "history search");
  const { search, selected } = form.values;
  async function send() {
    const next = { filter: filterOf(form.getValues("filter")), at: Date.now() };
    form.setValue("selected", []);
    form.setValue("search", null);
    await queryClient.fetchInfiniteQuery(searchQuery(client, next));
    form.setValue("search", next);
  }
  return (
    <div className="flex flex-col gap-3">
      <Form form={form} onSend={send} className="grid grid-cols-2 items-start gap-3 md:grid-cols-4 xl:grid-cols-6">
        {filterFields.map(({ name, ...field }) => (
          <TextField key={name} {...field} className="min-w-0" autoComplete="off" {...form.field(`filter.${name}`)} />
        ))}
        <SubmitButton look="secondary" className="justify-self-start md:mt-5">
          Search
        </SubmitButton>
        <FormError className="col-span-full" />
      </Form>
      {search && (
        <Results
          key={search.at}
          {...search}
          ids={new Set(selected)}
          onSelect={(ids) => form.setValue("selected", [...ids])}
        />
      )}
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
  const { data, error, hasNextPage, fetchNextPage, isFetching } = useInfiniteQuery(searchQuery(client, { filter, at }));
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
      onRead={(reading) => read.mutateAsync({ object, at, ...reading })}
    >
      {data && (
        <p className="break-all">
          {inert(object)} at <Time iso={at} />:{" "}
          {data.erasedAt ? (
            <>
              version {data.number}, which was erased at <Time iso={data.erasedAt} />.
            </>
          ) : data.exists ? (
            <code className="font-mono text-xs">{inert(data.text)}</code>
          ) : (
            "it did not exist."
          )}
        </p>
      )}
    </AuditedValues>
  );
}
