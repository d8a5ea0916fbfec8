"use client";
/** Shows what an erasure would do, and orders exactly that. */
import { shellWord } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { useState } from "react";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ErrorText } from "@/ui/error-text";
import { type Fact, Facts } from "@/ui/facts";
import { SelectField, TextArea } from "@/ui/field";
import { wordsOf } from "@/ui/forms/fields";
import { afterPreview } from "@/ui/forms/form";
import { FormDialog, ReasonDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Copies, countsOf, erasureHref, More, ObjectLink, type Preview, Versions } from "./parts";

type Selection = { users: string[] } | { objects: string[] } | { deleted: true };

const KEPT_SHOWN = 8;
const KINDS = [
  { value: "users", label: "End users" },
  { value: "objects", label: "Objects" },
  { value: "deleted", label: "All deleted accounts and sensitive objects" },
];

/** Asks what to erase first. */
export function ChooseDialog({ onClose }: { onClose: () => void }) {
  const form = useForm({ kind: "users", names: "" });
  const [selection, setSelection] = useState<Selection>();
  const { kind } = form.values;
  if (selection) return <EraseDialog selection={selection} onClose={onClose} />;
  return (
    <FormDialog
      title="Erase now"
      description="Nothing is erased until you have seen the preview."
      action="Preview"
      form={form}
      onSend={({ names }) =>
        setSelection(
          kind === "deleted"
            ? { deleted: true }
            : kind === "users"
              ? { users: wordsOf(names) }
              : { objects: wordsOf(names) },
        )
      }
      onClose={onClose}
    >
      <SelectField label="What to erase" options={KINDS} {...form.field("kind")} />
      {kind === "deleted" ? (
        <p className="text-ink-soft">
          This includes those that are still waiting, and deletions from before the upgrade.
        </p>
      ) : (
        <TextArea
          label={kind === "users" ? "IDs of end users" : "Names of objects"}
          hint={
            kind === "users"
              ? "One on each line. Find an ID under Access → End users."
              : "One on each line, such as account/17."
          }
          spellCheck={false}
          {...form.field("names", { required: true })}
        />
      )}
    </FormDialog>
  );
}

function flagsOf(selection: Selection): string {
  if ("deleted" in selection) return "--deleted";
  const [flag, names] = "users" in selection ? ["--user", selection.users] : ["--object", selection.objects];
  return `${flag} ${names.map((name) => shellWord(name)).join(" ")}`;
}

export function EraseDialog({ selection, onClose }: { selection: Selection; onClose: () => void }) {
  const [client, queryClient, router] = [useTRPCClient(), useQueryClient(), useRouter()];
  const preview = useQuery({
    queryKey: ["erasure preview", selection],
    queryFn: () => client.erasures.preview.mutate({ selection }),
    // Each one makes the replicas read their history, so it is repeated only to wait for them.
    refetchInterval: ({ state }) => (state.data?.progress && !state.error ? 500 : false),
    refetchOnWindowFocus: false,
    refetchOnReconnect: false,
    gcTime: 0,
    retry: false,
  });
  const run = useMutation(
    useTRPC().erasures.run.mutationOptions({
      onSuccess({ id }) {
        onClose();
        void queryClient.invalidateQueries({ predicate: ({ queryKey }) => queryKey[0] !== "erasure preview" });
        router.push(erasureHref(id));
      },
      onError: () => void preview.refetch(),
    }),
  );
  const { data, error } = preview;
  const obstacle =
    data?.objectCount === 0 ? "There is nothing to erase." : !!data?.progress && "The preview is not complete yet.";
  return (
    <ReasonDialog
      title={"users" in selection && selection.users.length === 1 ? "Erase this end user" : "Erase past values"}
      description="No repair can undo this. Do not name the person in the reason, because the audit log is never erased."
      action={data?.needsApproval ? "Ask for approval" : "Erase for good"}
      look="danger"
      {...afterPreview(preview, obstacle)}
      onSend={(reason) => run.mutateAsync({ selection, reason, previewId: data?.previewId })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt erasure run --dry-run ${flagsOf(selection)}`} />}
    >
      <ErrorText error={error} />
      {data ? (
        <Effects preview={data} />
      ) : (
        !error && <p className="text-ink-faint">The replicas are searching their history…</p>
      )}
    </ReasonDialog>
  );
}

function Effects({ preview }: { preview: Preview }) {
  const { objectCount, keptCount, progress, isPartial, hasMore, needsApproval } = preview;
  const kept = preview.kept.slice(0, KEPT_SHOWN);
  const stays = (
    <ul key="stays" className="flex flex-col gap-1">
      {objectCount > 0 && <li>The names and numbers of the versions, and who wrote them and when.</li>}
      {kept.map(({ object, why, text, path }) => (
        <li key={`${object} ${why}`}>
          <ObjectLink object={object} />
          <span className="block text-ink-soft">
            {inert(text)} {path !== null && <NameLink href={path}>Review</NameLink>}
          </span>
        </li>
      ))}
      <More count={keptCount - kept.length} />
    </ul>
  );
  const goes = (
    <div key="goes" className="flex flex-col gap-1">
      <p>
        {progress === null ? `${isPartial ? "At least " : ""}${countsOf(preview)}.` : `Counting: ${inert(progress)}…`}
      </p>
      <Versions {...preview} />
    </div>
  );
  const facts: Fact[] = [["Goes", objectCount > 0 ? goes : "Nothing."]];
  if (objectCount + keptCount > 0) facts.push(["Stays", stays]);
  if (objectCount > 0 && progress === null) facts.push(["Still in", <Copies key="copies" {...preview} />]);
  return (
    <>
      {preview.kept.some(({ why }) => why === "current") && objectCount > 0 && (
        <Banner tone="warn" title="Some objects still exist, so their current values stay" />
      )}
      <Facts facts={facts} />
      {hasMore && <Banner tone="warn" title="There are more objects than one erasure takes. Repeat it afterwards." />}
      {needsApproval && objectCount > 0 && (
        <p className="text-ink-soft">A second person with the approver role must agree.</p>
      )}
    </>
  );
}
