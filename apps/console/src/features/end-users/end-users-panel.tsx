"use client";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import { inert } from "@/text/inert";
import { TextField } from "@/ui/field";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { ParentLink } from "@/ui/link";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { useFormDraft } from "../shell/use-draft";
import { usePermission } from "../shell/use-permission";
import { EndUserCard } from "./end-user-card";
import { lookUpEndUsers, shownUsers } from "./search";

const SHOWN_MAX = 10;

export function EndUsersPanel() {
  return (
    <>
      <PageHeader
        title="End users"
        above={<ParentLink href="/clients">Clients</ParentLink>}
        sentence="Find a user of the application, lift a sanction, log them out, or erase their past."
      />
      <Content />
    </>
  );
}

function Content() {
  const { data, error } = useQuery(useTRPC().endUsers.searchable.queryOptions());
  const mayFind = usePermission("end-user.find");
  if (data === undefined) return <Unavailable error={error} what="the application" />;
  if (!data.hasUsers)
    return <Empty title="This application has no end users">Its callers are clients with a key.</Empty>;
  if (!mayFind) return <Empty title="A lookup requires the reviewer, approver or admin role" />;
  return <Search fields={data.fields} />;
}

function Search({ fields }: { fields: readonly string[] }) {
  const [client, queryClient] = [useTRPCClient(), useQueryClient()];
  const [{ id }, show] = useQueryStates(shownUsers);
  const principals = [...new Set(id)].slice(0, SHOWN_MAX);
  const form = useForm({ key: "" });
  useFormDraft(form, "end user search");
  const search = useMutation({
    mutationFn: (key: string) => lookUpEndUsers(key, client, queryClient),
    // After a failure too, the previous user must not pass for the result.
    onSettled: (found = []) => show({ id: found }),
  });
  const keys = [...fields.map((field) => `“${inert(field)}”`), "the user’s ID"].join(", ");
  return (
    <div className="flex max-w-3xl flex-col gap-6">
      <Form form={form} onSend={({ key }) => search.mutateAsync(key)} className="flex flex-wrap items-start gap-2">
        <TextField
          label="End user"
          className="min-w-0 flex-1"
          hint={`Search by ${keys} or the reference in an error. Lookups are audited.`}
          autoComplete="off"
          spellCheck={false}
          {...form.field("key", { required: true })}
        />
        <SubmitButton className="mt-5">Find</SubmitButton>
        <FormError className="w-full" />
      </Form>
      <div aria-live="polite" className="flex flex-col gap-8">
        {principals.length === 0 && search.data?.length === 0 && (
          <Empty title="No end user matches">
            Enter the whole value, as they registered it. An erased account is found only by its ID.
          </Empty>
        )}
        {principals.map((principal) => (
          <EndUserCard key={principal} principal={principal} />
        ))}
      </div>
    </div>
  );
}
