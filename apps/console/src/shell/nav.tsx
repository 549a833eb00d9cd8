import { Link, useMatches } from "@tanstack/react-router";
import { BookOpen, Settings } from "lucide-react";
import { ProblemCount } from "../features/problems/problem-badges.tsx";
import { root } from "../url/root.ts";
import { type NavItem, navItems, navSections, pagesOf } from "./nav-pages.ts";

const linkStyle =
  "relative flex h-7.5 items-center gap-2 rounded-md pr-1 pl-2 text-sm whitespace-nowrap text-ink-2 transition-colors hover:bg-hover hover:text-ink [&[aria-current]]:bg-selected [&[aria-current]]:font-medium [&[aria-current]]:text-accent";

function useRouteId(): string {
  return useMatches({ select: (matches) => matches.at(-1)?.routeId ?? "" });
}

/** The left navigation. */
export function Nav({ onNavigate }: { onNavigate?: () => void }) {
  return (
    <nav aria-label="Console" className="flex h-full flex-col gap-4 overflow-y-auto px-2 py-3">
      {navSections.map((section) => (
        <div key={section.group}>
          <h2 className="px-2 pb-1 text-2xs font-medium tracking-wide text-ink-3">{section.group}</h2>
          <ul className="flex flex-col gap-px">
            {section.items.map((item) => (
              <li key={item.to}>
                <NavLink item={item} onNavigate={onNavigate} />
              </li>
            ))}
          </ul>
        </div>
      ))}
      <ul className="mt-auto flex flex-col gap-px">
        <li>
          <a href={`${root}/docs`} className={linkStyle} data-testid="nav-manual">
            <BookOpen aria-hidden size={16} strokeWidth={1.9} />
            Manual
          </a>
        </li>
        <li>
          <Link
            from="/c/$id"
            to="/c/$id/settings"
            className={linkStyle}
            data-testid="nav-settings"
            onClick={onNavigate}
          >
            <Settings aria-hidden size={16} strokeWidth={1.9} />
            Settings
          </Link>
        </li>
      </ul>
    </nav>
  );
}

function NavLink({ item, onNavigate }: { item: NavItem; onNavigate: (() => void) | undefined }) {
  const routeId = useRouteId();
  const { to, name, label, icon: Icon, tabs } = item;
  const pages = pagesOf(item);
  return (
    <Link
      from="/c/$id"
      to={to}
      activeOptions={{ exact: to === "/c/$id", includeSearch: false }}
      aria-current={tabs?.some((tab) => routeId.startsWith(tab.to)) === true ? "true" : undefined}
      title={tabs && pages.map((page) => page.label).join(", ")}
      className={linkStyle}
      data-testid={`nav-${name}`}
      onClick={onNavigate}
    >
      <Icon aria-hidden size={16} strokeWidth={1.9} className="shrink-0" />
      <span className="truncate">{label}</span>
      <ProblemCount routes={pages.map((page) => page.to)} testId={`nav-${name}-problems`} />
    </Link>
  );
}

/** Links between the pages that share a sidebar entry. The page of a topic or subject has a breadcrumb instead. */
export function PageTabs() {
  // A broker's URL shows the Brokers page.
  const routeId = useRouteId().replace("/$broker", "");
  const item = navItems.find((one) => pagesOf(one).some(({ to }) => to === routeId));
  if (item?.tabs === undefined) return null;
  return (
    <nav aria-label="Related pages" className="-mt-3 mb-3 flex gap-5 border-b border-line">
      {pagesOf(item).map(({ to, name, label }) => (
        <Link
          key={to}
          from="/c/$id"
          to={to}
          activeOptions={{ includeSearch: false }}
          data-testid={`page-tab-${name}`}
          className="-mb-px flex h-9 items-center gap-1.5 border-b-2 border-transparent text-sm text-ink-2 hover:text-ink aria-[current=page]:border-accent aria-[current=page]:font-medium aria-[current=page]:text-accent"
        >
          {label}
          <ProblemCount routes={[to]} testId={`page-tab-${name}-problems`} />
        </Link>
      ))}
    </nav>
  );
}
