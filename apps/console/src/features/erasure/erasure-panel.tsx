"use client";
/** What waits to be erased, what holds it, and what has been erased. */
import { useQuery } from "@tanstack/react-query";
import { useQueryState } from "nuqs";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount, formatDuration, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { DialogButton } from "@/ui/forms/dialog-host";
import { urlText } from "@/ui/forms/url-state";
import { NameLink } from "@/ui/link";
import { PageHeader, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePage } from "@/ui/use-page";
import { endUserHref } from "../end-users/search";
import { usePermission } from "../shell/use-permission";
import { ChooseDialog } from "./erase-dialog";
import { Holds } from "./holds";
import { type Erasure, erasureHref, ErasureState, ObjectLink } from "./parts";
import { Receipt } from "./receipt";

type Deletion = Answers["erasures"]["waiting"]["deletions"][number];

export function ErasurePanel() {
  const [id] = useQueryState("id", urlText(100));
  const erase = (
    <DialogButton action="erase" dialog={(close) => <ChooseDialog onClose={close} />}>
      Erase now…
    </DialogButton>
  );
  return (
    <>
      <PageHeader
        title="Erasure"
        sentence="The past values of deleted accounts and sensitive objects leave the cluster. The rest of the history stays."
        actions={usePermission("erasure.run") ? erase : undefined}
      />
      <div className="flex flex-col gap-6">
        {id && <Receipt key={id} id={id} />}
        <Waiting />
        <Holds />
        <Erasures />
      </div>
    </>
  );
}

function Waiting() {
  const { data, error } = useQuery({ ...useTRPC().erasures.waiting.queryOptions({}), refetchInterval: 3 * beatMs });
  const { shown, pager } = usePage(data?.deletions ?? [], "deletions", 10);
  if (data === undefined) return <Unavailable error={error} what="the waiting deletions" />;
  const { delayMs, passEveryMs, since, total, deletions, problem } = data;
  const count =
    total > deletions.length ? `the oldest ${deletions.length} of ${formatCount(total)}` : plural(total, "object");
  return (
    <Section id="waiting" title="Waiting to be erased" aside={total > 0 ? count : undefined}>
      <p className="mb-2 text-ink-soft">
        {delayMs === null
          ? "Deleted objects are erased only on request."
          : `A deleted object is due after ${formatDuration(delayMs)}, and is erased within another ${formatDuration(passEveryMs ?? 0)}. Until then, a repair can bring it back.`}{" "}
        The setting <NameLink href="/settings">erasureDelayMs</NameLink> changes this. Deletions have been recorded
        since <Time iso={since} />; any earlier ones are erased only on request.
      </p>
      {problem !== null && <Banner tone="warn" title={inert(problem)} className="mb-2" />}
      {total === 0 ? (
        <p className="text-ink-soft">Nothing is waiting.</p>
      ) : (
        <Table label="Waiting to be erased" stacks>
          <Head titles={["Object", "End user", "Deleted", "Due"]} />
          <tbody>
            {shown.map((deletion) => (
              <WaitingRow key={`${deletion.object} ${deletion.requestId}`} deletion={deletion} />
            ))}
          </tbody>
        </Table>
      )}
      {pager}
    </Section>
  );
}

function WaitingRow({ deletion: { object, user, deletedAt, requestId, dueAt, kept } }: { deletion: Deletion }) {
  return (
    <Row>
      <RowHeader>
        <ObjectLink object={object} />
      </RowHeader>
      <Cell data-label="End user" className="break-all">
        {user === null ? "–" : <NameLink href={endUserHref(`user:${user}`)}>{inert(user)}</NameLink>}
      </Cell>
      <Cell data-label="Deleted" className="whitespace-nowrap">
        {deletedAt === null ? (
          "Not yet"
        ) : (
          <NameLink href={`/requests/${requestId}`}>
            <Time iso={deletedAt} />
          </NameLink>
        )}
      </Cell>
      <Cell data-label="Due">
        <div className="flex flex-col items-start">
          {dueAt === null ? "On request" : <Time iso={dueAt} />}
          {kept && (
            <Status tone="warn" wrap>
              {inert(kept.text)}
            </Status>
          )}
        </div>
      </Cell>
    </Row>
  );
}

function Erasures() {
  const { data, error } = useQuery({ ...useTRPC().erasures.list.queryOptions({}), refetchInterval: beatMs });
  const { shown, pager } = usePage<Erasure>(data ?? [], "erasures", 10);
  return (
    <Section id="erasures" title="Recent erasures">
      {data === undefined ? (
        <Unavailable error={error} what="the erasures" />
      ) : data.length === 0 ? (
        <p className="text-ink-soft">Nothing has been erased.</p>
      ) : (
        <Table label="Recent erasures" stacks>
          <Head titles={["Erasure", "Asked", { figures: "Objects" }, "State"]} />
          <tbody>
            {shown.map(({ id, title, requestedAt, requestedBy, objectCount, state }) => (
              <Row key={id}>
                <RowHeader className="[overflow-wrap:anywhere]">
                  <NameLink href={erasureHref(id)}>{inert(title)}</NameLink>
                </RowHeader>
                <Cell>
                  <Time iso={requestedAt} /> by {inert(requestedBy)}
                </Cell>
                <Cell data-label="Objects" className="text-right tabular-nums">
                  {formatCount(objectCount)}
                </Cell>
                <Cell>
                  <ErasureState state={state} />
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
      {pager}
    </Section>
  );
}
