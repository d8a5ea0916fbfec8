/** The layout of the pages shown before login: one form next to the illustration. */
import type { ReactNode } from "react";
import type { FieldValues } from "react-hook-form";
import { Form, FormError, type Sending } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Mark } from "@/ui/mark";
import { FortDrawing } from "./fort-drawing";

export function FrontPage({ children }: { children: ReactNode }) {
  return (
    <main className="grid min-h-dvh lg:grid-cols-[minmax(420px,5fr)_7fr]">
      <div className="flex flex-col justify-between px-8 py-8 sm:px-14">
        <div className="flex items-center gap-2 font-semibold text-base tracking-tight">
          <Mark className="size-6 text-accent" />
          Redoubt
        </div>
        {children}
        <p className="max-w-[340px] text-ink-faint text-xs">
          Every change made here is recorded in the audit log before it takes effect.
        </p>
      </div>
      <div className="hidden border-line border-l bg-sunken lg:block">
        <FortDrawing />
      </div>
    </main>
  );
}

/** Without initial values, the form keeps what was typed or filled in before the page's scripts had loaded. */
export const useFrontForm = <Values extends FieldValues>() => useForm({} as Values);

interface FrontFormProps<Values extends FieldValues> extends Sending<Values> {
  title: string;
  sentence: ReactNode;
  children: ReactNode;
}

export function FrontForm<Values extends FieldValues>({
  title,
  sentence,
  children,
  ...sending
}: FrontFormProps<Values>) {
  return (
    <Form {...sending} className="w-full max-w-[340px]" aria-labelledby="front-heading">
      <h1 id="front-heading" className="font-semibold text-xl tracking-tight">
        {title}
      </h1>
      <p className="mt-1 mb-6 text-ink-soft">{sentence}</p>
      <div className="flex flex-col gap-4">
        <FormError />
        {children}
      </div>
    </Form>
  );
}
