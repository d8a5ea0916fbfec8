"use client";
import { CircleUserRound, KeyRound, LogOut, Monitor, Moon, Sun } from "lucide-react";
import { useRouter } from "next/navigation";
import { useTheme } from "next-themes";
import { HelpLink } from "@/features/manual/help-link";
import { useLive } from "@/live/live-provider";
import type { Person } from "@/server/session";
import { formatTime } from "@/text/format";
import { useHydrated, useNow } from "@/ui/clock";
import { Menu } from "@/ui/menu";
import { Status } from "@/ui/status";
import { FindBox } from "./find-box";
import { forgetDrafts } from "./use-draft";

export function TopBar({ person }: { person: Person }) {
  const router = useRouter();
  return (
    <header className="flex h-12 items-center justify-between gap-4 border-line border-b px-4 sm:px-6">
      <LiveStatus />
      <FindBox />
      <div className="flex items-center gap-1">
        <HelpLink />
        <ThemeMenu />
        <Menu
          label="Your account"
          trigger={
            <>
              <CircleUserRound aria-hidden className="size-4" />
              <span className="hidden sm:inline">{person.email}</span>
            </>
          }
          header={
            <>
              <span className="block font-medium text-ink">{person.name}</span>
              {person.email}
              <span className="block">Role: {person.role}</span>
            </>
          }
          items={[
            {
              label: "Password and second factor",
              icon: <KeyRound aria-hidden className="size-4" />,
              onSelect: () => router.push("/account"),
            },
            { label: "Log out", icon: <LogOut aria-hidden className="size-4" />, onSelect: () => void logOut() },
          ]}
        />
      </div>
    </header>
  );
}

async function logOut() {
  const { authClient } = await import("@/live/auth-client");
  forgetDrafts();
  await authClient.signOut();
  window.location.assign("/login");
}

const otherwise = { connecting: "Connecting…", disconnected: "Disconnected", "logged-out": "Logged out" } as const;

function LiveStatus() {
  const { status, events } = useLive();
  const nowMs = useNow();
  if (status === "live") {
    const newest = events[0];
    return (
      <span className="flex items-center gap-3">
        <Status tone="good">Live</Status>
        <span className="hidden text-ink-faint text-xs sm:inline">
          {nowMs === null ? "" : formatTime(new Date(nowMs).toISOString(), nowMs, undefined)}
          {newest !== undefined && ` · event ${newest.number}`}
        </span>
      </span>
    );
  }
  return <Status tone="idle">{otherwise[status]}</Status>;
}

function ThemeMenu() {
  const { resolvedTheme, setTheme } = useTheme();
  const hydrated = useHydrated();
  const Icon = hydrated && resolvedTheme === "dark" ? Moon : Sun;
  return (
    <Menu
      label="Theme"
      trigger={<Icon aria-hidden className="size-4" />}
      items={[
        { label: "Light", icon: <Sun aria-hidden className="size-4" />, onSelect: () => setTheme("light") },
        { label: "Dark", icon: <Moon aria-hidden className="size-4" />, onSelect: () => setTheme("dark") },
        { label: "System", icon: <Monitor aria-hidden className="size-4" />, onSelect: () => setTheme("system") },
      ]}
    />
  );
}
