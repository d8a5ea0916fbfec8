"use client";
import { CircleUserRound, KeyRound, LogOut, Monitor, Moon, Sun } from "lucide-react";
import { useRouter } from "next/navigation";
import { useTheme } from "next-themes";
import { ServiceStatus } from "@/features/health/service-status";
import { useService } from "@/features/health/use-service";
import { HelpLink } from "@/features/manual/help-link";
import { useLive } from "@/live/live-provider";
import type { Person } from "@/server/session";
import { classes } from "@/ui/classes";
import { useHydrated } from "@/ui/clock";
import { Menu } from "@/ui/menu";
import { FindBox } from "./find-box";
import { forgetDrafts } from "./use-draft";

export function TopBar({ person }: { person: Person }) {
  const router = useRouter();
  const { service } = useService();
  return (
    <header
      data-feed={useLive().status}
      data-service={service.state}
      className={classes(
        "flex min-h-12 flex-wrap items-center justify-between gap-x-3 gap-y-2 border-b px-4 py-[7px] sm:px-6",
        service.state === "down" ? "sticky top-0 z-20 border-bad-mark bg-bad-soft" : "border-line",
      )}
    >
      <ServiceStatus service={service} />
      <FindBox />
      <div className="flex items-center gap-1">
        <HelpLink />
        <ThemeMenu />
        <Menu
          label={`Your account, ${person.email}`}
          trigger={
            <>
              <CircleUserRound aria-hidden className="size-4" />
              <span className="hidden xl:inline">{person.email}</span>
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
