import { Menu, Monitor, Moon, Pause, Play, Search, Sun } from "lucide-react";
import { lazy, Suspense, useEffect, useState } from "react";
import { useUser } from "../access/use-access.ts";
import { ClusterSwitch } from "../clusters/cluster-switch.tsx";
import { ReadOnlyBadge } from "../clusters/read-only.tsx";
import { GuestSignIn } from "../features/account/token-sign-in.tsx";
import { DemoChip } from "../features/demo/demo-chip.tsx";
import { FaultChip } from "../features/faults/fault-chip.tsx";
import { ProblemStatus } from "../features/problems/problem-badges.tsx";
import { formatAge } from "../format/time.ts";
import { connection } from "../live/connection.ts";
import { useDataState } from "../live/data-state.ts";
import { useFreshness } from "../live/selectors.ts";
import { colourShades } from "../prefs/cluster-colours.ts";
import { setPreferences, usePreference } from "../prefs/preferences.ts";
import type { Theme } from "../prefs/preferences.ts";
import { Button } from "../ui/button.tsx";
import { classNames } from "../ui/class-names.ts";
import { Select } from "../ui/field.tsx";
import { Hint } from "../ui/hint.tsx";
import { Options } from "../ui/options.tsx";
import { useClusterId } from "./cluster-id.ts";
import { clusterIcon, useClusterLabel, useClusterFavicon } from "./cluster-label.ts";
import { TrafficChip } from "./traffic-chip.tsx";

const UserMenu = lazy(() => import("../features/account/user-menu.tsx"));

/** The bar above every page: cluster name, data freshness and global controls. */
export function TopBar({ onMenu, onPalette }: { onMenu: () => void; onPalette: () => void }) {
  const user = useUser();
  return (
    <header className="sticky top-0 z-30 flex h-12 items-center gap-1 sm:gap-2 border-b border-line bg-surface px-3">
      <span className="lg:hidden">
        <Button
          tone="ghost"
          aria-label="Open navigation"
          icon={<Menu aria-hidden size={18} />}
          onClick={onMenu}
          data-testid="menu"
        />
      </span>
      <ClusterTag />
      <div className="ml-auto flex min-w-0 items-center gap-1 sm:gap-2">
        <DemoChip />
        <TrafficChip />
        <FaultChip />
        <ProblemStatus />
        <DataAge />
        <PauseButton />
        <button
          type="button"
          onClick={onPalette}
          data-testid="palette-open"
          className="hidden h-8 items-center gap-2 rounded-md border border-line bg-raised px-2.5 text-xs text-ink-3 hover:text-ink md:flex"
        >
          <Search aria-hidden size={14} />
          <span className="sr-only xl:not-sr-only">Search</span>
          <kbd className="rounded border border-line-strong px-1 text-2xs">{isMac() ? "\u2318K" : "Ctrl K"}</kbd>
        </button>
        <ZoneSwitch />
        <ThemeSwitch />
        <GuestSignIn />
        <Suspense fallback={null}>{user && <UserMenu user={user} />}</Suspense>
      </div>
    </header>
  );
}

function isMac(): boolean {
  return navigator.userAgent.includes("Mac");
}

function ClusterTag() {
  const id = useClusterId();
  const { name, defaultName, colour } = useClusterLabel();
  useClusterFavicon();
  const shade = colourShades[colour ?? "blue"].token;
  return (
    <div className="flex min-w-0 items-center gap-2.5">
      {colour !== null && <span aria-hidden className="absolute inset-x-0 top-0 h-1" style={{ background: shade }} />}
      <img src={clusterIcon(colour)} alt="" width={22} height={22} />
      <span className="hidden text-base font-semibold tracking-tight sm:inline">Vitrine</span>
      <span aria-hidden className="hidden h-4 w-px bg-line-strong sm:block" />
      <ClusterSwitch>
        <span
          className="flex min-w-0 items-center gap-1.5"
          title={`Cluster ID ${id}${colour === null ? "" : `, tagged ${colour}`}`}
        >
          <span aria-hidden className="h-4 w-1 shrink-0 rounded-full" style={{ background: shade }} />
          <span
            data-testid="cluster-name"
            data-colour={colour ?? ""}
            className={classNames("truncate text-sm", name === null ? "text-ink-2 max-sm:sr-only" : "font-semibold")}
          >
            {name ?? defaultName}
          </span>
        </span>
      </ClusterSwitch>
      <ReadOnlyBadge />
    </div>
  );
}

/** Shows "live", "paused" or "stale 12 s". A ticking age would repaint a page that is live and idle. */
function DataAge() {
  const state = useDataState();
  const [, setTick] = useState(0);
  useEffect(() => {
    if (state !== "stale") return undefined;
    const timer = setInterval(() => setTick((tick) => tick + 1), 500);
    return () => clearInterval(timer);
  }, [state]);
  const age = connection.ageMs();
  const text = state !== "stale" ? state : age === null ? "no data" : `stale ${formatAge(age)}`;
  const dot = {
    live: "bg-g-green",
    paused: "bg-g-purple rounded-none",
    past: "bg-g-purple rounded-none",
    stale: "bg-g-red",
    connecting: "bg-g-orange",
  }[state];
  return (
    <Hint
      text={
        state === "live"
          ? "Updates arrive from the cluster at least once a second."
          : state === "past"
            ? "The pages show the cluster at an earlier time."
            : state === "paused"
              ? "Live updates are paused. The cluster keeps running."
              : "No recent updates: the data shown may be out of date."
      }
    >
      <span
        data-testid="data-age"
        data-state={state}
        tabIndex={0}
        className={classNames(
          "inline-flex h-6 items-center gap-1.5 rounded-full border border-line px-2 text-xs whitespace-nowrap num",
          state === "live" ? "text-ink-2" : state === "paused" || state === "past" ? "text-note" : "text-bad",
        )}
      >
        <span aria-hidden className={classNames("size-2 rounded-full", dot)} />
        <span className={classNames(state === "live" && "max-sm:sr-only")}>{text}</span>
      </span>
    </Hint>
  );
}

function PauseButton() {
  const paused = useFreshness() === "paused";
  return (
    <Button
      size="normal"
      tone={paused ? "primary" : "default"}
      aria-pressed={paused}
      data-testid="pause"
      title="Space"
      icon={paused ? <Play aria-hidden size={14} /> : <Pause aria-hidden size={14} />}
      onClick={() => connection.togglePause()}
      className="max-sm:w-8 max-sm:px-0"
    >
      <span className="max-sm:sr-only">{paused ? "Resume" : "Pause"}</span>
    </Button>
  );
}

const zones = ["local", "UTC"] as const;

function ZoneSwitch() {
  const zone = usePreference("zone");
  const other = zone === "local" || zone === "UTC" ? null : zone;
  return (
    <Select
      aria-label="Time zone"
      data-testid="zone"
      value={zone}
      onValue={(value) => setPreferences({ zone: value })}
      className="field hidden h-8 w-auto pr-1 text-xs md:block"
    >
      <Options of={zones.map((value) => [value, value === "local" ? "Local time" : "UTC"])} />
      {other !== null && <option value={other}>{other}</option>}
    </Select>
  );
}

const themes: Record<Theme, { icon: typeof Sun; next: Theme; label: string }> = {
  system: { icon: Monitor, next: "light", label: "Theme: system" },
  light: { icon: Sun, next: "dark", label: "Theme: light" },
  dark: { icon: Moon, next: "system", label: "Theme: dark" },
};

function ThemeSwitch() {
  const theme = usePreference("theme");
  const { icon: Icon, next, label } = themes[theme];
  return (
    <Button
      tone="ghost"
      aria-label={label}
      title={label}
      data-testid="theme"
      data-theme-choice={theme}
      icon={<Icon aria-hidden size={16} />}
      onClick={() => setPreferences({ theme: next })}
    />
  );
}
