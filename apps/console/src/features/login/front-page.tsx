/** The layout of the pages shown before login: one form next to the illustration. */
import type { ReactNode } from "react";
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

export interface FrontFormProps {
  title: string;
  sentence: ReactNode;
  onSubmit: (fields: FormData) => Promise<void>;
  children: ReactNode;
}

/** Passes the entered values to `onSubmit`. */
export function FrontForm({ title, sentence, onSubmit, children }: FrontFormProps) {
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        void onSubmit(new FormData(event.currentTarget));
      }}
      className="w-full max-w-[340px]"
      aria-labelledby="front-heading"
    >
      <h1 id="front-heading" className="font-semibold text-xl tracking-tight">
        {title}
      </h1>
      <p className="mt-1 mb-6 text-ink-soft">{sentence}</p>
      <div className="flex flex-col gap-4">{children}</div>
    </form>
  );
}
