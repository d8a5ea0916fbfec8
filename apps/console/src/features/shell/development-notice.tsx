"use client";
import { useQuery } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";

export function DevelopmentNotice() {
  const { data } = useQuery(useTRPC().cluster.status.queryOptions());
  if (!data?.development) return null;
  return (
    <Banner tone="warn" title="Development mode" className="mx-4 mt-4 sm:mx-6">
      Clients see error details, and attacks on unproven operations block nobody; see
      docs/develop/versions.md#development-mode.
    </Banner>
  );
}
