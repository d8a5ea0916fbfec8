"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { groupTitles } from "@/features/overview/tolerance";
import { useTRPC } from "@/live/trpc";
import type { DegreeDetail } from "@/live/types";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { SelectField } from "@/ui/field";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { usePermission } from "../shell/use-permission";

/** Shown only where past failures call for more servers. */
export function Recommendation({ degree }: { degree: DegreeDetail }) {
  const { recommended, faultsToleratedByDesign } = degree;
  if (recommended === null || recommended.faults <= faultsToleratedByDesign) return null;
  return (
    <Status tone="accent" wrap className="*:last:text-ink-soft">
      Recommended for {groupTitles[degree.component].toLowerCase()}: {recommended.servers} servers, to tolerate{" "}
      {plural(recommended.faults, "fault")}. {recommended.sentence.replace(/: tolerate \d+\.$/, ".")}
    </Status>
  );
}

export function AutomaticScaling({ degrees }: { degrees: readonly DegreeDetail[] }) {
  return (
    <Section id="automatic" title="Automatic scaling" aside="adds servers after repeated failures" className="mt-6">
      <Table label="Automatic scaling" stacks>
        <Head titles={["Group", "Size set by", "Automatic scaling"]} />
        <tbody>
          {degrees.map((degree) => (
            <Row key={degree.component}>
              <RowHeader>{groupTitles[degree.component]}</RowHeader>
              <Cell data-label="Size set by">{inert(degree.decidedBy.name)}</Cell>
              <Automatic degree={degree} />
            </Row>
          ))}
        </tbody>
      </Table>
    </Section>
  );
}

/** Whether the manager follows the recommendation without being asked. */
function Automatic({ degree }: { degree: DegreeDetail }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const mayApply = usePermission("degree.apply");
  const onSettled = () => queryClient.invalidateQueries({ queryKey: trpc.degrees.pathKey() });
  const automate = useMutation(trpc.degrees.automate.mutationOptions({ onSettled }));
  const { component, automatic } = degree;
  const saved = String(automatic?.faultsMax ?? "");
  const form = useForm({ faultsMax: saved }, { follows: true });
  const chosen = form.values.faultsMax;
  const most = degree.unit === "faults" ? degree.maximum : degree.maximum - 1;
  const numbers = Array.from({ length: most }, (_, index) => index + 1);
  return (
    <Cell data-label="Automatic scaling">
      <Form
        form={form}
        onSend={() => automate.mutateAsync({ component, faultsMax: chosen === "" ? null : Number(chosen) })}
      >
        <SelectField
          className="w-44 [&>label]:sr-only"
          label={`${groupTitles[component]}: automatic scaling`}
          {...form.field("faultsMax")}
          disabled={!mayApply || automate.isPending}
          options={[
            { value: "", label: "Off" },
            ...numbers.map((faults) => ({
              value: String(faults),
              label: `Up to ${degree.unit === "faults" ? 2 * faults + 1 : faults + 1} servers`,
            })),
          ]}
        />
        {chosen !== saved && (
          <span className="mt-1.5 flex gap-2">
            <SubmitButton size="sm" aria-label={`Save automatic scaling of ${groupTitles[component]}`}>
              Save
            </SubmitButton>
            <Button size="sm" onClick={() => form.reset()}>
              Cancel
            </Button>
          </span>
        )}
        <FormError />
      </Form>
    </Cell>
  );
}
