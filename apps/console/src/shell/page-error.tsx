import { lazyRouteComponent } from "@tanstack/react-router";
import type { ErrorComponentProps } from "@tanstack/react-router";
import { CloudOff, LoaderCircle, TriangleAlert } from "lucide-react";
import type { ComponentType } from "react";
import { useEffect, useRef } from "react";
import { useLinkState } from "../live/selectors.ts";
import { Button } from "../ui/button.tsx";
import { EmptyState } from "../ui/empty-state.tsx";

/** Prevents a reload loop: a page that has just loaded would fail again. */
const reloadAfterMs = 10_000;

/**
 * A lazily loaded page that shows an error if its script cannot be fetched. The router would reload the console
 * instead, and lose the last known data while the gateway is down.
 */
export function lazyPage<Name extends string>(load: () => Promise<Readonly<Record<Name, ComponentType>>>, name: Name) {
  return lazyRouteComponent(
    async () => ({
      page: await load().then(
        (script) => script[name],
        () => PageLoadError,
      ),
    }),
    "page",
  );
}

/** Shown while a page's script loads. */
export function PagePending() {
  return (
    <p role="status" className="flex items-center gap-3 py-4 text-ink-3" data-testid="page-pending">
      <LoaderCircle aria-hidden size={20} className="motion-safe:animate-spin" />
      Loading the page.
    </p>
  );
}

/** Shown if a page's script failed to load. Reloads automatically when the gateway responds. */
function PageLoadError() {
  const { state } = useLinkState();
  const wasLost = useRef(false);
  useEffect(() => {
    if (state === "lost") wasLost.current = true;
    const mayHelp = wasLost.current || performance.now() > reloadAfterMs;
    if (state === "open" && mayHelp) void reloadIfServed();
  }, [state]);
  return (
    <EmptyState
      icon={CloudOff}
      title="Cannot load this page"
      testId="page-absent"
      action={state === "open" && <Button onClick={() => void reloadIfServed()}>Reload</Button>}
    >
      The page opens automatically when the gateway responds. Pages that you opened earlier still show their last known
      data.
    </EmptyState>
  );
}

/** How Chromium and Firefox, Safari, and Vite's loader word a failed download of a script or its styles. */
const SCRIPT_FAILURE = /dynamically imported module|Importing a module script failed|Unable to preload CSS/;

/**
 * Shown if a page throws while rendering. That includes a panel or dialog whose own script cannot be fetched. After an
 * upgrade, a tab that stayed open asks for the previous release's files, and a reload is the cure.
 */
export function PageError({ error }: ErrorComponentProps) {
  if (error instanceof Error && SCRIPT_FAILURE.test(error.message)) return <PageLoadError />;
  return (
    <EmptyState
      icon={TriangleAlert}
      title="This page crashed"
      testId="page-fault"
      action={<Button onClick={() => void reloadIfServed()}>Reload</Button>}
    >
      {error instanceof Error ? error.message : String(error)}
    </EmptyState>
  );
}

/** Reloading while the gateway is down would show the browser's error page. */
async function reloadIfServed(): Promise<void> {
  const response = await fetch(location.href, { headers: { accept: "text/html" } }).catch(() => null);
  if (response?.ok === true) location.reload();
}
