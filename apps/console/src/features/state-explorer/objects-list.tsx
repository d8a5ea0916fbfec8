"use client";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { Form } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Hash } from "@/ui/hash";
import { PlainLink } from "@/ui/link";
import { Empty } from "@/ui/page";
import { Pages } from "@/ui/pages";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { addressOf, addressOfObject, addressOfRequest, isObjectName, objectsInput, type Search } from "./search";
import { versionTones } from "./version-tones";

export interface ListProps {
  search: Search;
  onChange: (search: Partial<Search>) => void;
}

export function ObjectsList({ search, onChange }: ListProps) {
  const trpc = useTRPC();
  const input = objectsInput(search);
  const { data, error } = useQuery({
    ...trpc.state.list.queryOptions(input),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
  });
  const last = data?.at(-1);
  const more = last !== undefined && data?.length === input.limit;
  return (
    <>
      <Find search={search} onChange={onChange} />
      {data === undefined ? (
        <Unavailable error={error} what="the objects" />
      ) : data.length === 0 ? (
        <Nothing search={search} />
      ) : (
        <>
          <ObjectsTable objects={data} />
          <Pages
            shown={`${formatCount(data.length)} ${data.length === 1 ? "object" : "objects"}${more || search.after !== "" ? " on this page" : ""}, by name.`}
            first={search.after === "" ? null : addressOf({ ...search, after: "" })}
            next={more ? addressOf({ ...search, after: last.object }) : null}
            nextTitle="Next page"
          />
        </>
      )}
    </>
  );
}

/** A full name opens the object; a prefix filters the list. */
function Find({ search, onChange }: ListProps) {
  const router = useRouter();
  const form = useForm({ prefix: search.prefix }, { follows: true });
  const wanted = form.values.prefix.trim();
  return (
    <Form
      form={form}
      onSend={() => void onChange({ prefix: wanted, after: "" })}
      className="mb-4 flex flex-wrap items-end gap-2"
    >
      <TextField
        label="Object name or prefix"
        className="w-full sm:w-80"
        placeholder="account/1"
        spellCheck={false}
        autoComplete="off"
        {...form.field("prefix")}
      />
      <Button type="submit">Find</Button>
      <Button
        look="ghost"
        disabledReason={!isObjectName(wanted) && "Enter a whole name, such as account/1."}
        onClick={() => router.push(addressOfObject(wanted))}
      >
        Open
      </Button>
    </Form>
  );
}

function Nothing({ search }: { search: Search }) {
  if (search.after !== "") return <Empty title="No more objects">This was the last page.</Empty>;
  if (search.prefix === "")
    return <Empty title="No objects yet">The application's first objects appear here once they are verified.</Empty>;
  return (
    <Empty title={`No object starts with “${inert(search.prefix)}”`}>
      Names have the form type/key, such as account/1. Names are case-sensitive.
    </Empty>
  );
}

function ObjectsTable({ objects }: { objects: Answers["state"]["list"] }) {
  return (
    <Table label="Objects" stacks>
      <Head titles={["Object", { figures: "Versions" }, "Newest", "Written by request", "Decided"]} />
      <tbody>
        {objects.map(({ object, versions, head }) => (
          <Row key={object} className="hover:bg-hover/60">
            <RowHeader className="max-w-80 truncate">
              <PlainLink href={addressOfObject(object)}>{inert(object)}</PlainLink>
            </RowHeader>
            <Cell data-label="Versions" numeric>
              {formatCount(versions)}
            </Cell>
            <Cell data-label="Newest">
              <Status tone={versionTones[head.status]}>{head.status}</Status>
            </Cell>
            <Cell data-label="Written by request">
              <PlainLink href={addressOfRequest(head.requestId)}>
                <Hash value={head.requestId} />
              </PlainLink>
            </Cell>
            <Cell data-label="Decided" className="whitespace-nowrap">
              <Time iso={head.at} /> <Ago iso={head.at} className="ml-1.5 text-ink-faint text-xs" />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
