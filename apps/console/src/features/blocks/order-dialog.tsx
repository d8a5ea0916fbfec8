"use client";
/** Blocks a name manually, or adds it to the allow list. Both expire unless the user chooses otherwise. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { CheckField, TextField } from "@/ui/field";
import { DurationField, durationWord, msOf, ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { orderCommand } from "./words";

export type OrderVerb = "block" | "allow";

const texts = {
  block: {
    title: "Block a client, an address or a network",
    description: "Everything it sends is refused from now on. Requests in progress finish.",
    label: "Client, address or network",
    hint: "A client's name, an IP address, or a network such as 192.0.2.0/24.",
    button: "Block",
  },
  allow: {
    title: "Add to the allow list",
    description: "No block applies to it. Its requests are tested like all others.",
    label: "Client, address or network",
    hint: "A client's name, an IP address, or a network such as 192.0.2.0/24.",
    button: "Allow",
  },
} as const;

export function OrderDialog({ verb, onClose }: { verb: OrderVerb; onClose: () => void }) {
  const { title, description, label, hint, button } = texts[verb];
  const trpc = useTRPC();
  const form = useForm({ host: "", forMs: "1d", reason: "", shortened: "" });
  const { host, forMs: duration, shortened } = form.values;
  const isEndless = duration.trim() === "forever";
  const options = useRefresh(trpc.blocks.pathKey(), onClose);
  const block = useMutation(trpc.blocks.block.mutationOptions(options));
  const allow = useMutation(trpc.blocks.allow.mutationOptions(options));
  const order = verb === "block" ? block : allow;
  const name = host.trim();

  const terms = { host: name, forMs: isEndless ? null : msOf(duration), replace: name !== "" && shortened === name };
  const { data: existing } = useQuery({
    ...trpc.blocks.previewOrder.queryOptions({ verb, ...terms }),
    enabled: name !== "",
    retry: false,
    gcTime: 0,
  });
  const flags = `${isEndless ? "--forever" : `--for ${durationWord(duration)}`}${terms.replace ? " --replace" : ""}`;
  return (
    <FormDialog
      title={title}
      description={description}
      action={button}
      look={verb === "block" ? "danger" : "primary"}
      form={form}
      onSend={({ reason }) => order.mutateAsync({ ...terms, reason })}
      onClose={onClose}
      after={<CommandLine command={orderCommand(verb, name, flags)} />}
    >
      <div className="grid items-start gap-4 sm:grid-cols-[minmax(0,1fr)_160px]">
        <TextField
          label={label}
          hint={hint}
          autoComplete="off"
          spellCheck={false}
          maxLength={200}
          {...form.field("host", { required: true })}
        />
        <DurationField label="Duration" endless="forever" form={form} name="forMs" />
      </div>
      {existing?.notes && <Banner tone="warn" title={inert(existing.notes.join(" "))} />}
      {(existing?.keepsLonger || terms.replace) && (
        <CheckField
          label="Shorten the existing block"
          checked={terms.replace}
          onChange={({ target }) => form.setValue("shortened", target.checked ? name : "")}
        />
      )}
      <ReasonField form={form} />
    </FormDialog>
  );
}
