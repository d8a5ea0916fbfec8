"use client";
/**
 * The dialog frame for every action on a user: its effect, its fields, a button that names it, and the equivalent
 * command.
 */
import { useQueryClient } from "@tanstack/react-query";
import type { FormEvent, ReactNode } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { CommandLine } from "@/ui/hash";

export interface OrderFrameProps {
  title: string;
  description: ReactNode;
  button: string;
  isDanger?: boolean;
  command: string;
  order: { isPending: boolean; error: unknown };
  onSubmit: () => void;
  onClose: () => void;
  children?: ReactNode;
}

export function OrderFrame({ title, description, button, command, order, children, ...rest }: OrderFrameProps) {
  const { isDanger = false, onSubmit, onClose } = rest;
  function submit(event: FormEvent) {
    event.preventDefault();
    onSubmit();
  }
  return (
    <Dialog open onOpenChange={(open) => !open && onClose()} title={title} description={description}>
      <form onSubmit={submit} className="flex flex-col gap-4">
        {children}
        {order.error !== null && <Banner tone="bad" title={problemOf(order.error).sentence} urgent />}
        <div className="flex flex-wrap items-center justify-between gap-3">
          <Button onClick={onClose}>Cancel</Button>
          <Button look={isDanger ? "danger" : "primary"} type="submit" disabled={order.isPending}>
            {button}
          </Button>
        </div>
        <CommandLine command={command} />
      </form>
    </Dialog>
  );
}

/** Refetches the user data after an action, whatever its outcome. */
export function useRefreshPeople(): () => Promise<void> {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  return () => queryClient.invalidateQueries({ queryKey: trpc.people.pathKey() });
}
