"use client";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { PageHeader, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { Detectors } from "../detectors/detectors";
import { Confinement } from "./confinement";
import { Convictions } from "./convictions";
import { Drills } from "./drills";
import { Isolation } from "./isolation";

export function IsolationPanel() {
  const { data, error } = useQuery({ ...useTRPC().cluster.nodes.queryOptions(), refetchInterval: beatMs });
  return (
    <>
      <PageHeader
        title="Isolation"
        sentence="Servers and nodes that may be compromised, and what confines the application's code."
      />
      <Convictions className="mt-6" />
      <Isolation className="mt-6" />
      <Detectors className="mt-6" />
      <Drills className="mt-6" />
      <Section id="confinement" title="Application sandbox" className="mt-6">
        {data === undefined ? <Unavailable error={error} what="the sandbox" /> : <Confinement nodes={data} />}
      </Section>
    </>
  );
}
