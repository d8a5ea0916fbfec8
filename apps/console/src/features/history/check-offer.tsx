"use client";
/** After a deployment with other acceptance tests. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { usePermission } from "../shell/use-permission";

export function CheckOffer() {
  const { history } = useTRPC();
  const [router, queryClient] = [useRouter(), useQueryClient()];
  const { data } = useQuery({ ...history.checks.queryOptions(), refetchInterval: beatMs });
  const onSuccess = async () => {
    await queryClient.invalidateQueries(history.checks.queryFilter());
    router.push("/history#check");
  };
  const check = useMutation(history.check.mutationOptions({ onSuccess }));
  const mayCheck = usePermission("history.check");
  if (!data?.offer || !mayCheck || data.checks[0]?.state === "running") return null;
  const { hash, version } = data.offer;
  return (
    <Banner
      tone="accent"
      className="mb-5"
      title={`Version ${version} has other acceptance tests`}
      action={
        <Button size="sm" disabled={check.isPending} onClick={() => check.mutate({ hash })}>
          Check the history
        </Button>
      }
    >
      Run them on the stored changes, to find what the earlier tests let through. This changes nothing.
      <ErrorText error={check.error} />
    </Banner>
  );
}
