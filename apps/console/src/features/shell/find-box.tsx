"use client";
/** Finds a page, action, request, object, end user, client, server or node. "/" and Ctrl-K put the cursor here. */
import { Search } from "lucide-react";
import { useRouter } from "next/navigation";
import { type KeyboardEvent, type RefObject, useEffect, useId, useRef, useState } from "react";
import { useFind } from "@/features/requests/use-find";
import { classes } from "@/ui/classes";
import type { findCommands } from "./commands";
import { useIsDemo } from "./use-is-demo";
import { useWhoAmI } from "./use-permission";

interface Choice {
  readonly title: string;
  readonly place: string;
  readonly choose: () => void;
}

const popup = "absolute top-9 left-0 z-30 w-full min-w-64 rounded-md border border-line-strong bg-surface shadow-lg";

const isTyping = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && (target.isContentEditable || /^(input|textarea|select)$/i.test(target.tagName));

function useShortcut(input: RefObject<HTMLInputElement | null>): void {
  useEffect(() => {
    const focus = (event: globalThis.KeyboardEvent) => {
      const hasModifier = event.ctrlKey || event.metaKey;
      const isShortcut = hasModifier ? event.key === "k" : event.key === "/" && !isTyping(event.target);
      if (!isShortcut || event.altKey) return;
      event.preventDefault();
      input.current?.focus();
    };
    window.addEventListener("keydown", focus);
    return () => window.removeEventListener("keydown", focus);
  }, [input]);
}

/** The matching pages and actions, and last the lookup in the cluster. */
function useChoices(typed: string, onDone: () => void) {
  const router = useRouter();
  const [permissions, isDemo] = [useWhoAmI()?.permissions ?? [], useIsDemo()];
  const { fault, find, clear } = useFind(onDone);
  const [catalogue, setCatalogue] = useState<{ findCommands: typeof findCommands }>();
  const load = () => import("./commands");
  const choicesFrom = (loaded: typeof catalogue): Choice[] => [
    ...(loaded?.findCommands(typed, permissions, isDemo) ?? []).map(({ title, place, href }) => ({
      title,
      place,
      choose: () => {
        router.push(href);
        onDone();
      },
    })),
    { title: `Look up “${typed.trim()}”`, place: "ID, object or name", choose: () => find(typed) },
  ];
  return {
    fault,
    clear,
    choices: choicesFrom(catalogue),
    prepare: () => void load().then(setCatalogue, () => undefined),
    // Enter may come before the catalogue does.
    choose: async (index: number) => choicesFrom(catalogue ?? (await load().catch(() => undefined)))[index]?.choose(),
  };
}

export function FindBox() {
  const input = useRef<HTMLInputElement>(null);
  const id = useId();
  const [typed, setTyped] = useState("");
  const [active, setActive] = useState(0);
  const [hasFocus, setFocus] = useState(false);
  const { fault, clear, choices, prepare, choose } = useChoices(typed, () => {
    setTyped("");
    input.current?.blur();
  });
  useShortcut(input);
  const isOpen = hasFocus && typed.trim() !== "" && fault === null;
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Enter" && !event.nativeEvent.isComposing) void choose(active);
    if (event.key === "Escape") input.current?.blur();
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    setActive((active + (event.key === "ArrowDown" ? 1 : choices.length - 1)) % choices.length);
  };
  return (
    <search className="relative min-w-0 max-w-sm flex-1">
      <Search aria-hidden className="pointer-events-none absolute top-2 left-2.5 size-3.5 text-ink-faint" />
      <input
        ref={input}
        type="search"
        enterKeyHint="search"
        autoComplete="off"
        aria-label="Search"
        aria-autocomplete="list"
        aria-controls={isOpen ? id : undefined}
        aria-activedescendant={isOpen ? `${id}-${active}` : undefined}
        aria-describedby={fault === null ? undefined : id}
        aria-invalid={fault === null ? undefined : true}
        placeholder="Page, action, request, object or name"
        value={typed}
        onChange={(event) => {
          setTyped(event.target.value);
          setActive(0);
          clear();
        }}
        onKeyDown={onKeyDown}
        onFocus={() => {
          setFocus(true);
          prepare();
        }}
        onBlur={() => {
          setFocus(false);
          clear();
        }}
        className="peer h-[30px] w-full rounded-md border border-line bg-surface pr-2 pl-8 md:pr-8 text-ellipsis text-ink text-xs placeholder:text-ink-faint hover:border-line-strong aria-invalid:border-bad"
      />
      <kbd
        aria-hidden
        className="pointer-events-none absolute top-[6px] right-2 rounded-sm border border-line px-1.5 text-2xs text-ink-faint peer-focus:hidden max-md:hidden"
      >
        /
      </kbd>
      {isOpen && <Choices id={id} choices={choices} active={active} onPoint={setActive} />}
      {fault !== null && (
        <p id={id} role="alert" className={classes(popup, "px-3 py-2 text-xs")}>
          {fault}
        </p>
      )}
    </search>
  );
}

interface ChoicesProps {
  id: string;
  choices: readonly Choice[];
  active: number;
  onPoint: (index: number) => void;
}

function Choices({ id, choices, active, onPoint }: ChoicesProps) {
  return (
    <div
      id={id}
      role="listbox"
      aria-label="Results"
      className={classes(popup, "p-1 max-sm:fixed max-sm:inset-x-4 max-sm:top-auto max-sm:mt-1 max-sm:w-auto")}
    >
      {choices.map(({ title, place, choose }, index) => (
        <button
          key={title}
          id={`${id}-${index}`}
          type="button"
          role="option"
          tabIndex={-1}
          aria-selected={index === active}
          // The field keeps the focus, or the list would close before the click.
          onMouseDown={(event) => event.preventDefault()}
          onPointerMove={() => onPoint(index)}
          onClick={choose}
          className="flex h-8 w-full items-center justify-between gap-3 rounded-sm px-2 text-left aria-selected:bg-accent-soft"
        >
          <span className="truncate">{title}</span>
          <span className="shrink-0 text-ink-soft text-xs">{place}</span>
        </button>
      ))}
    </div>
  );
}
