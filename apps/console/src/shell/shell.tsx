import { Outlet, useLocation, useMatches, useNavigate } from "@tanstack/react-router";
import { Dialog as Radix, Tooltip } from "radix-ui";
import { lazy, Suspense, useCallback, useEffect, useRef, useState } from "react";
import { toast, Toaster } from "sonner";
import { pageAccess } from "../access/page-access.ts";
import { NotPermitted } from "../access/permitted.tsx";
import { useDenial } from "../access/use-access.ts";
import { NoHistory } from "../features/history/no-history.tsx";
import { PracticeBanner } from "../features/practice/practice-banner.tsx";
import { useClusterInfo, useLiveView } from "../live/selectors.ts";
import { usePreference } from "../prefs/preferences.ts";
import { ModalContent } from "../ui/modal-content.tsx";
import { Announcer } from "./announcer.tsx";
import { useClusterId } from "./cluster-id.ts";
import { ConnectionBanner } from "./connection-banner.tsx";
import { navPages } from "./nav-pages.ts";
import { Nav, PageTabs } from "./nav.tsx";
import { OutageBanner } from "./outage-banner.tsx";
import { Page } from "./page.tsx";
import { useUrlPointInTime } from "./use-url-point-in-time.ts";
import { useShortcuts } from "./shortcuts.ts";
import { TopBar } from "./top-bar.tsx";

const HistoryBanner = lazy(() => import("../features/history/history-banner.tsx"));
/** Always mounted, so it loads right after the first render, long before anyone opens it. */
const Palette = lazy(async () => ({ default: (await import("./palette.tsx")).Palette }));

/** Pages that are unavailable in historical views, with the name of their data. */
const liveOnlyPages: ReadonlyMap<string, string> = new Map([
  ["flow", "the data flow"],
  ["groups", "consumer groups"],
  ["queues", "queues"],
  ["transactions", "transactions"],
  ["connectors", "connectors"],
  ["streams", "streams applications"],
  ["sql", "SQL queries"],
  ["schemas", "schemas"],
  ["clients", "clients"],
  ["quorum", "the controller quorum"],
  ["reassignments", "reassignments"],
  ["lab", "lab scenarios"],
  ["security", "users and ACLs"],
]);

/**
 * The frame around every page. It holds the subscriptions that the whole console needs: cluster, topics, groups,
 * problems and events.
 */
export function Shell() {
  const isHistorical = useUrlPointInTime() !== null;
  useLiveView("cluster");
  useLiveView("topics");
  useLiveView("groups");
  useLiveView("problems");
  useLiveView("events");
  const [paletteOpen, setPaletteOpen] = useState(false);
  const [menuOpen, setMenuOpen] = useState(false);
  const openPalette = useCallback(() => setPaletteOpen(true), []);
  const theme = usePreference("theme");
  useShortcuts({ openPalette });
  const liveOnlyName = useLocation({
    select: ({ pathname }) => liveOnlyPages.get(pathname.split("/c/")[1]?.split("/")[1] ?? ""),
  });
  const mainRef = useFocusOnNavigation();
  useClusterIdRedirect();

  return (
    <Tooltip.Provider>
      <a
        href="#main"
        className="fixed top-1 left-1 z-50 -translate-y-16 rounded-md bg-accent px-3 py-1.5 text-sm font-medium text-accent-ink focus:translate-y-0"
      >
        Skip to content
      </a>
      <TopBar onMenu={() => setMenuOpen(true)} onPalette={openPalette} />
      <div className="flex">
        <aside className="sticky top-12 hidden h-[calc(100dvh-3rem)] w-50 shrink-0 border-r border-line bg-surface lg:block">
          <Nav />
        </aside>
        <div className="min-w-0 flex-1">
          <OutageBanner />
          <PracticeBanner />
          <main id="main" ref={mainRef} tabIndex={-1} className="outline-none">
            <ConnectionBanner />
            {isHistorical && (
              <Suspense fallback={null}>
                <HistoryBanner />
              </Suspense>
            )}
            <div className="mx-auto w-full max-w-[1680px] px-3 py-4 sm:px-5">
              <PageTabs />
              <Suspense fallback={null}>
                {isHistorical && liveOnlyName !== undefined ? <NoHistory what={liveOnlyName} /> : <PermittedPage />}
              </Suspense>
            </div>
          </main>
        </div>
      </div>
      <Radix.Root open={menuOpen} onOpenChange={setMenuOpen}>
        <Radix.Portal>
          <Radix.Overlay className="fixed inset-0 z-40 bg-[var(--scrim)]" />
          <ModalContent
            aria-describedby={undefined}
            className="fixed inset-y-0 left-0 z-40 w-60 border-r border-line bg-surface shadow-[var(--shadow-lg)]"
          >
            <Radix.Title className="sr-only">Navigation</Radix.Title>
            <Nav onNavigate={() => setMenuOpen(false)} />
          </ModalContent>
        </Radix.Portal>
      </Radix.Root>
      <Suspense fallback={null}>
        <Palette open={paletteOpen} onClose={() => setPaletteOpen(false)} />
      </Suspense>
      <Announcer />
      <Toaster theme={theme} position="bottom-right" closeButton toastOptions={{ className: "vitrine-toast" }} />
    </Tooltip.Provider>
  );
}

/** The routed page, or the permission that the user lacks for it. */
function PermittedPage() {
  // The location changes before the outlet does, so it would briefly admit the page that the user is leaving.
  const match = useMatches({ select: (matches) => matches.at(-1) });
  const section = match?.routeId.split("/")[3] ?? "";
  const access = pageAccess(section, match?.params ?? {});
  const reason = useDenial(access?.requires);
  if (access === null || reason === null) return <Outlet />;
  const item = navPages.find(({ to }) => to === `/c/$id/${section}`);
  return (
    <Page title={item?.label ?? "No access"}>
      <NotPermitted what={access.what} reason={reason} />
    </Page>
  );
}

/** Corrects a URL with another cluster's id, such as that of an old data directory, and notifies the user. */
function useClusterIdRedirect(): void {
  const id = useClusterId();
  const real = useClusterInfo()?.cluster_id;
  const navigate = useNavigate();
  useEffect(() => {
    if (real === undefined || real === id) return;
    toast.info(`This gateway serves cluster ${real}`, {
      description: `The URL named cluster ${id}, which this gateway does not serve.`,
    });
    void navigate({ to: ".", params: { id: real }, search: true, replace: true });
  }, [real, id, navigate]);
}

/** After navigation, scrolls to the top and focuses the content, like a page load. */
function useFocusOnNavigation() {
  const ref = useRef<HTMLElement>(null);
  const path = useLocation({ select: (location) => location.pathname });
  const first = useRef(true);
  useEffect(() => {
    if (first.current) {
      first.current = false;
      return;
    }
    ref.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);
  return ref;
}
