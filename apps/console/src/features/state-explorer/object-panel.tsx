"use client";
import { shellWord } from "@redoubt/shared";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { type ReactNode, useEffect } from "react";
import { AsOf } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { StateHistory } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { CommandLine } from "@/ui/hash";
import { AccentLink, ParentLink, PlainLink } from "@/ui/link";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Pages } from "@/ui/pages";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { C1Grid } from "./c1-grid";
import { copiesOf, isWrong, replicaNames } from "./divergence";
import { historyInput, type Place, pageOf, placeOf, placeParsers } from "./place";
import { addressOfObject, addressOfServer } from "./search";
import { VersionDetail } from "./version-detail";
import { VersionLine } from "./version-line";
import { keyOf } from "./version-tones";

export function ObjectPanel({ object }: { object: string }) {
  const trpc = useTRPC();
  const [place, setPlace] = useQueryStates(placeParsers);
  const { data, error, dataUpdatedAt, isPlaceholderData } = useQuery({
    ...trpc.state.show.queryOptions(historyInput(object, place.before)),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
  });
  const page = data === undefined || isPlaceholderData ? "" : pageOf(place, data);
  useEffect(() => {
    if (page !== "") void setPlace({ before: page });
  }, [page, setPlace]);
  // Until the page with the linked version has arrived, no other version may pass for it.
  const isSought =
    page !== "" ||
    (isPlaceholderData && !data?.versions.some((each) => keyOf(each) === place.version) && place.version !== "");
  return (
    <>
      <PageHeader
        title={<span className="break-all font-mono text-lg">{inert(object)}</span>}
        above={<ParentLink href="/state">State</ParentLink>}
        sentence={`${object.startsWith("$") ? "A system object, managed by Redoubt. " : ""}Every stored version, with its provenance and each replica's checksum. Only an erasure removes a value.`}
        actions={
          <span className="text-ink-faint text-xs">
            {data !== undefined && <AsOf iso={new Date(dataUpdatedAt).toISOString()} />}
          </span>
        }
      />
      {data === undefined || isSought ? (
        <Unavailable error={error} what="the object">
          Names have the form type/key, such as account/1. <AccentLink href="/state">See all objects</AccentLink>
        </Unavailable>
      ) : (
        <History history={data} place={place} />
      )}
      <div className="mt-6 max-w-xl">
        <CommandLine
          command={`npx redoubt state show ${shellWord(object)}${place.before === "" ? "" : ` --before ${place.before}`}`}
        />
      </div>
    </>
  );
}

interface HistoryProps {
  history: StateHistory;
  place: Place;
}

function OlderVersions({ history: { isCut, keptFrom, droppedBefore } }: Pick<HistoryProps, "history">) {
  if (droppedBefore)
    return (
      <Banner tone="idle" title="Older versions were dropped">
        Retention has dropped the versions that were replaced before <Time iso={droppedBefore} />.
      </Banner>
    );
  if (!isCut || keptFrom === null) return null;
  return (
    <Banner tone="idle" title="Older than the retention window">
      The masters keep every version since <Time iso={keptFrom} />. Older ones are read from the replicas, without
      testers, running checksum or decision time.
    </Banner>
  );
}

function History({ history, place }: HistoryProps) {
  const { object, versions, unchecked, older, placement, isCut, droppedBefore } = history;
  const [, setPlace] = useQueryStates(placeParsers);
  const select = (key: string) => {
    const version = versions.find((each) => keyOf(each) === key);
    void setPlace(version ? placeOf(version) : { version: key, slot: "" });
  };
  const names = replicaNames(versions, placement?.members);
  const copies = (version: (typeof versions)[number]) => copiesOf(version, names, unchecked);
  const wrong = versions.filter((version) => copies(version).some(isWrong));
  const newestVerified = versions.findLast(({ status }) => status === "verified");
  const chosen = versions.find((version) => keyOf(version) === place.version) ?? newestVerified ?? versions.at(-1);
  const first = versions[0];
  const { parent } = chosen ?? { parent: null };
  const isParentShown = parent === null || versions.some((version) => keyOf(version) === keyOf(parent));
  const parentPage =
    isParentShown || older === null ? null : `${addressOfObject(object)}?before=${older}&version=${keyOf(parent)}`;
  if (chosen === undefined || first === undefined)
    return droppedBefore ? (
      <OlderVersions history={history} />
    ) : isCut ? (
      <Empty title="Older than the retention window">No reachable master or replica has older versions.</Empty>
    ) : (
      <Empty title="Nothing older">This is the beginning of the object's history.</Empty>
    );
  return (
    <div className="flex flex-col gap-6">
      <Figures history={history} names={names} />
      <OlderVersions history={history} />
      {place.version !== "" && keyOf(chosen) !== place.version && (
        <Banner tone="warn" title={`Version ${place.version.split(".")[0]} was not found`}>
          Version {formatCount(chosen.number)} is shown instead.
        </Banner>
      )}
      {wrong.length > 0 && (
        <Banner tone="bad" title={`Copies of ${plural(wrong.length, "version")} differ between replicas`}>
          The value that t+1 replicas agree on is served. The next scrub repairs the copy marked below.
        </Banner>
      )}
      <Section
        id="line"
        title="Version line"
        aside={`versions ${formatCount(first.number)} to ${formatCount(versions.at(-1)?.number ?? first.number)}`}
      >
        <VersionLine
          versions={versions}
          selected={keyOf(chosen)}
          onSelect={select}
          hasWrongCopy={(version) => copies(version).some(isWrong)}
        />
      </Section>
      <div className="grid grid-cols-[minmax(0,1fr)] items-start gap-x-6 gap-y-6 xl:grid-cols-[minmax(0,1fr)_340px]">
        <div className="min-w-0 xl:sticky xl:top-4 xl:order-2">
          <VersionDetail
            object={object}
            version={chosen}
            copies={copies(chosen)}
            parentPage={parentPage}
            onSelect={select}
          />
        </div>
        <Section id="replicas" title="Copies" aside="newest first">
          <C1Grid
            versions={versions.toReversed()}
            names={names}
            unchecked={unchecked}
            selected={keyOf(chosen)}
            onSelect={select}
          />
          <Pages
            shown={`${plural(versions.length, "version")} on this page. Each copy’s checksum was computed from its stored bytes just now${versions.some(({ erasedAt }) => erasedAt) ? ", except where those are erased" : ""}.`}
            first={place.before === "" ? null : addressOfObject(object)}
            firstTitle="Newest"
            next={older === null ? null : `${addressOfObject(object)}?before=${older}`}
            nextTitle="Older"
          />
        </Section>
      </div>
    </div>
  );
}

function Figures({ history, names }: { history: StateHistory; names: readonly string[] }) {
  const { newest, placement } = history;
  return (
    <dl className="grid grid-cols-2 gap-y-4 border-line border-y py-3 lg:grid-cols-[1fr_1fr_2fr]">
      <Figure title="Newest verified version">{newest === null ? "–" : formatCount(newest)}</Figure>
      <Figure title="Lease holder">
        {placement === null ? "–" : <PlainLink href={addressOfServer(placement.holder)}>{placement.holder}</PlainLink>}
      </Figure>
      <Figure
        title="Replicas"
        note={placement === null ? undefined : `tolerates ${plural(placement.faultsTolerated, "fault")} by design`}
      >
        {names.length === 0 ? (
          "–"
        ) : (
          <span className="flex flex-wrap gap-x-3">
            {names.map((name) => (
              <span key={name} className="whitespace-nowrap">
                {name}
              </span>
            ))}
          </span>
        )}
      </Figure>
    </dl>
  );
}

function Figure({ title, note, children }: { title: string; note?: string | undefined; children: ReactNode }) {
  return (
    <div className="min-w-0 border-line pr-4 even:pl-4 max-lg:last:col-span-2 lg:border-l lg:not-first:pl-4 lg:first:border-l-0">
      <dt className="text-ink-faint text-xs">{title}</dt>
      <dd className="min-w-0 break-words font-medium">
        {children}
        {note !== undefined && <span className="block font-normal text-ink-faint text-xs">{note}</span>}
      </dd>
    </div>
  );
}
