/**
 * Mounts console components with the real router, stores and REST client, in front of a scripted gateway. Time stands
 * still at `NOW`, in UTC, until a test lets it pass.
 */
import { defaultScheduler, notifyManager, QueryClientProvider } from "@tanstack/react-query";
import {
  createMemoryHistory,
  createRootRoute,
  createRoute,
  createRouter,
  RouterProvider,
  useMatches,
} from "@tanstack/react-router";
import { act, cleanup, type EventType, fireEvent, render, screen, within } from "@testing-library/react";
import { httpProblem, type LiveEvent, type Row, type SessionUser, type SnapFrame } from "@vitrine/api";
import { DropdownMenu } from "radix-ui";
import {
  type ComponentProps,
  createElement as h,
  Fragment,
  Profiler,
  type ReactNode,
  Suspense,
  useSyncExternalStore,
} from "react";
import { toast } from "sonner";
import { onTestFinished, vi } from "vitest";
import { allowsOf } from "../src/access/evaluate.ts";
import { sessionStore } from "../src/access/session.ts";
import { recordServerTime } from "../src/live/clock.ts";
import { connection } from "../src/live/connection.ts";
import * as events from "../src/live/event-log.ts";
import { pointInTimeStore } from "../src/live/point-in-time.ts";
import { foldFrames, forgetView, liveStore, publish, viewState } from "../src/live/store.ts";
import { defaultPreferences, setPreferences } from "../src/prefs/preferences.ts";
import { queryClient } from "../src/rest/query-client.ts";
import * as menus from "../src/ui/action-menu.tsx";
import * as hints from "../src/ui/hint.tsx";
import { nonEmptyStrings, parseSearch, stringifySearch } from "../src/url/search.ts";
import { fixElementSizes } from "./layout.ts";
import { linesOf, textOf } from "./text.ts";

/** 12:00:00 UTC. */
export const NOW = Date.UTC(2026, 5, 15, 12);

export interface View {
  readonly rows?: readonly Row[];
  readonly info?: unknown;
}

export interface Setup {
  /** The address under `/c/:id`, and the route that it matches if the page reads parameters from it. */
  readonly url?: string;
  readonly route?: string;
  /** Except for those of the shell, a view arrives only if the page subscribes to it. */
  readonly views?: Readonly<Record<string, View>>;
  /** Oldest first. */
  readonly events?: readonly (readonly [ts: number, event: LiveEvent])[];
  /**
   * Responses by `METHOD /path?query`, or by `METHOD /path` for any query: a JSON body, a `Response`, or a function of
   * the request's URL and body that returns one. Other requests get no response.
   */
  readonly http?: Readonly<Record<string, unknown>>;
  /** The signed-in user of a secured cluster. */
  readonly user?: SessionUser;
}

const SHELL_VIEWS = ["cluster", "topics", "groups", "problems"];
const CLUSTER_PATH = "/c/test";

/** A problem document, as a scripted response. */
export function failure(status: number, detail: string, slug = "failed"): () => Response {
  const headers = { "content-type": "application/problem+json" };
  const problem = { ...httpProblem("bad-request", detail, { status, title: "Failed" }), type: `/problems/${slug}` };
  return () => new Response(JSON.stringify(problem), { status, headers });
}

/** Replaces the page that the test showed before. */
export async function show(element: ReactNode, setup: Setup = {}): Promise<ShownPage> {
  await closePage();
  const page = new ShownPage(element, setup);
  shown = page;
  onTestFinished(closePage);
  await page.update(element);
  return page;
}

/** Shows a page that only runs a hook, and returns the hook's latest result with it. */
export async function showHook<Result>(useHook: () => Result, setup: Setup = {}) {
  let result: Result;
  function Probe() {
    result = useHook();
    return null;
  }
  const page = await show(h(Probe), setup);
  return { page, result: () => result };
}

let shown: ShownPage | null = null;

async function closePage(): Promise<void> {
  await shown?.close();
  shown = null;
}

/** Its methods find elements by test id, or else by their label or text. Without a name, they read the whole page. */
export class ShownPage {
  /** The requests so far, as `METHOD /path?query`, each with its parsed body if it has one. */
  readonly requests: (readonly [request: string, body?: unknown])[] = [];
  /** What was last copied. */
  clipboard = "";
  /** The headers of the last request that was not a GET. */
  lastHeaders = new Headers();
  readonly #responses: Map<string, unknown>;
  readonly #views: Map<string, View>;
  readonly #watched = new Set(SHELL_VIEWS);
  readonly #earlierToasts = new Set(toast.getHistory());
  readonly #changes = new EventTarget();
  readonly #router;
  readonly #rendered;
  #element: ReactNode;
  #commits = 0;

  constructor(element: ReactNode, { url = "/", route = "/", ...setup }: Setup) {
    this.#element = element;
    this.#responses = new Map(Object.entries(setup.http ?? {}));
    this.#views = new Map(Object.entries(setup.views ?? {}));
    this.#stubBrowser();
    keepMenusOpen();
    this.#connect(setup);
    const top = createRootRoute();
    const cluster = createRoute({
      getParentRoute: () => top,
      path: "/c/$id",
      validateSearch: nonEmptyStrings,
      component: () => h(Content, { subscribe: this.#subscribe, read: () => this.#element, hasRoute: route !== "/" }),
    });
    const pages = [route, "$"].map((path) => createRoute({ getParentRoute: () => cluster, path }));
    this.#router = createRouter({
      routeTree: top.addChildren([cluster.addChildren(pages)]),
      history: createMemoryHistory({ initialEntries: [`${CLUSTER_PATH}${url}`] }),
      isServer: false,
      origin: location.origin,
      disableGlobalCatchBoundary: true,
      parseSearch,
      stringifySearch,
    });
    this.#rendered = render(null);
  }

  /** The address under `/c/:id`. */
  get url(): string {
    return decodeURIComponent(this.#router.history.location.href.slice(CLUSTER_PATH.length).replace(/\?$/, ""));
  }

  /** The requests that are not GETs. */
  get writes() {
    return this.requests.filter(([request]) => !request.startsWith("GET "));
  }

  get toasts(): string[] {
    const added = toast.getHistory().filter((one) => !this.#earlierToasts.has(one));
    const parts = added.flatMap((one) => ("title" in one ? [[one.title, one.description]] : []));
    return parts.map((texts) => texts.filter((text) => typeof text === "string").join(": "));
  }

  has(name: string): boolean {
    return this.#matches(name).length > 0;
  }

  find(name?: string): HTMLElement {
    const [found] = name === undefined ? [document.body] : this.#matches(name);
    if (found === undefined) throw new Error(`The page has no "${name}". It reads: ${this.text()}`);
    return found;
  }

  text(name?: string): string {
    return textOf(this.find(name));
  }

  lines(name?: string): string[] {
    return linesOf(this.find(name));
  }

  /** The text of each element whose test id matches. */
  texts(testId: string | RegExp): string[] {
    return this.all(testId).map(textOf);
  }

  all(testId: string | RegExp): HTMLElement[] {
    return screen.queryAllByTestId(testId);
  }

  /** For what has no role or name, such as the bars of a drawing: the descendants that match a CSS selector. */
  select(selector: string, name?: string): HTMLElement[] {
    return [...this.find(name).querySelectorAll<HTMLElement>(selector)];
  }

  /** The header and the rows of a table, with ` | ` between the cells. */
  table(name?: string): string[] {
    const rows = within(this.find(name)).queryAllByRole("row", { hidden: true });
    return rows.map((row) => Array.from(row.children, textOf).join(" | ").replace(/ +/g, " ").trim());
  }

  /** The keys of a table's rows, from the top. */
  keys(name: string): string[] {
    return this.select("[data-row]", name).map((row) => row.dataset["row"]!);
  }

  /** Clicks each of these headers, and returns the columns whose cells are then not in the order that it announces. */
  async missorted(name: string, columns: readonly string[]): Promise<string[]> {
    const wrong: string[] = [];
    for (const column of columns) {
      const cells = () => this.select(`[data-column="${column}"]`, name);
      await this.click(within(cells()[0]!).getAllByRole("button", { hidden: true })[0]!);
      const [header, ...texts] = [cells()[0]!, ...cells().slice(1).map(textOf)];
      const isDescending = header.getAttribute("aria-sort") === "descending";
      const sorted = isDescending ? texts.toSorted().toReversed() : texts.toSorted();
      if (new Set(texts).size < 2 || sorted.join() !== texts.join()) wrong.push(column);
    }
    return wrong;
  }

  /** The terms of the description lists, each with its values. */
  figures(name?: string): Record<string, string> {
    const entries: [string, string][] = [];
    for (const item of this.select("dt, dd", name))
      if (item.localName === "dt") entries.push([textOf(item), ""]);
      else entries.at(-1)![1] = `${entries.at(-1)![1]} ${textOf(item)}`.trim();
    return Object.fromEntries(entries);
  }

  /** The links' addresses under `/c/:id`. */
  links(name?: string): string[] {
    const element = this.find(name);
    const links = element.localName === "a" ? [element] : this.select("a", name);
    return links.map((link) => decodeURIComponent(link.getAttribute("href") ?? "").replace(CLUSTER_PATH, ""));
  }

  /** The labels of a menu's items or of a select's options. */
  choices(name: string): string[] {
    const list = this.find(name);
    const role = list.localName === "select" ? "option" : "menuitem";
    return within(list).queryAllByRole(role, { hidden: true }).map(textOf);
  }

  /** A field's value, or whether a box is checked. */
  value(name: string): string | boolean {
    const { type, checked, value } = this.find(name) as HTMLInputElement;
    return type === "checkbox" || type === "radio" ? checked : value;
  }

  /** Why a button or a menu item is disabled; null if it is not. */
  disabledReason(name: string): string | null {
    const element = this.find(name);
    return element.getAttribute("aria-disabled") === "true" ? element.getAttribute("aria-description") : null;
  }

  async click(target: string | HTMLElement, details: MouseEventInit = {}): Promise<void> {
    await this.fire(target, "click", details);
  }

  /** Types into a field, or chooses an option by its value. */
  async fill(name: string, value: string): Promise<void> {
    await this.fire(name, "change", { target: { value } });
  }

  /** Dispatches an event, and runs what follows from it. It fails for a disabled control, which a user cannot use. */
  async fire(target: string | HTMLElement, type: EventType, details: object = {}): Promise<void> {
    const element = typeof target === "string" ? this.find(target) : target;
    if (element.matches(":disabled")) throw new Error(`The ${type} event cannot reach ${element.outerHTML}.`);
    // Outside an asynchronous `act`, React renders at once, as in a browser, before it resets a controlled field.
    fireEvent[type](element, details);
    await this.run(() => {});
  }

  /** Renders other props into the mounted page. */
  async update(element: ReactNode): Promise<void> {
    this.#element = element;
    const routed = h(
      Profiler,
      { id: "page", onRender: () => this.#commits++ },
      h(RouterProvider, { router: this.#router as never }),
    );
    await this.run(() => {
      this.#changes.dispatchEvent(new Event("element"));
      this.#rendered.rerender(h(QueryClientProvider, { client: queryClient }, routed));
    });
  }

  /** Sends new snapshots of these views. */
  async push(views: Readonly<Record<string, View>>): Promise<void> {
    for (const [name, view] of Object.entries(views)) this.#views.set(name, view);
    await this.run(() => Object.keys(views).forEach((name) => this.#deliver(name)));
  }

  /** Subscribes to these views, as the page around a component would. */
  async subscribe(views: Readonly<Record<string, View>>): Promise<void> {
    for (const name of Object.keys(views)) this.#watched.add(name);
    await this.push(views);
  }

  /** Replaces some of the gateway's responses. */
  respond(responses: Readonly<Record<string, unknown>>): void {
    for (const [request, response] of Object.entries(responses)) this.#responses.set(request, response);
  }

  /** Polls now, without the passing of time. */
  async poll(responses: Readonly<Record<string, unknown>> = {}): Promise<void> {
    this.respond(responses);
    await this.run(() => queryClient.refetchQueries({ type: "active" }));
  }

  async pass(ms: number): Promise<void> {
    await act(() => vi.advanceTimersByTimeAsync(ms));
    await this.run(publish);
  }

  /** Runs an action, and then everything that follows from it without the passing of time. */
  async run(action: () => unknown): Promise<void> {
    await act(async () => void action());
    // A lazy component that contains another one loads it without a commit, so one quiet turn is not enough.
    for (let quietTurns = 0; quietTurns < 2;) {
      const before = this.#commits + this.requests.length;
      await act(async () => {
        vi.advanceTimersByTime(0);
        await vi.dynamicImportSettled();
      });
      quietTurns = this.#commits + this.requests.length === before ? quietTurns + 1 : 0;
    }
  }

  async close(): Promise<void> {
    await act(async () => cleanup());
    queryClient.clear();
    notifyManager.setScheduler(defaultScheduler);
    for (const name of this.#watched) forgetView(name);
    liveStore.setState(liveStore.getInitialState());
    sessionStore.setState(sessionStore.getInitialState());
    pointInTimeStore.setState(pointInTimeStore.getInitialState());
    setPreferences(defaultPreferences);
    // The window outlives the page.
    localStorage.clear();
    sessionStorage.clear();
    history.replaceState(null, "", "/");
    document.title = "";
    vi.restoreAllMocks().useRealTimers().unstubAllGlobals();
  }

  readonly #subscribe = (onChange: () => void) => {
    this.#changes.addEventListener("element", onChange);
    return () => this.#changes.removeEventListener("element", onChange);
  };

  /** A query by role and name would compute the styles of each candidate, which is too slow for every step. */
  #matches(name: string): HTMLElement[] {
    const byId = this.all(name);
    if (byId.length > 0) return byId;
    const byText = screen.queryAllByText((_own, element) => textOf(element!) === name, { selector: "a, button" });
    // A section or a dialog often has the same title as the list or the field in it.
    return byText.length > 0 ? byText : screen.queryAllByLabelText(name, { selector: ":not([aria-labelledby])" });
  }

  #stubBrowser(): void {
    vi.useFakeTimers({
      now: NOW,
      toFake: [
        "setTimeout",
        "clearTimeout",
        "setInterval",
        "clearInterval",
        "requestAnimationFrame",
        "cancelAnimationFrame",
        "Date",
        "performance",
      ],
    });
    fixElementSizes();
    vi.spyOn(navigator.clipboard, "writeText").mockImplementation(async (text) => void (this.clipboard = text));
    vi.stubGlobal("IS_REACT_ACT_ENVIRONMENT", true);
    vi.stubGlobal("fetch", (url: string, init: RequestInit = {}) => this.#respond(new URL(url, location.href), init));
  }

  #connect({ user, events: timeline = [] }: Setup): void {
    setPreferences({ zone: "UTC" });
    recordServerTime(NOW, NOW);
    notifyManager.setScheduler(queueMicrotask);
    if (user) sessionStore.setState({ security: { user, sign_in: ["password"] }, allows: allowsOf(user) });
    const log = new events.EventLog();
    vi.spyOn(events, "eventLog", "get").mockReturnValue(log);
    for (const [at, [ts, e]] of timeline.entries()) log.add({ seq: at + 1, ts, next: `${at + 1}`, e });
    vi.spyOn(connection, "ageMs").mockReturnValue(0);
    vi.spyOn(connection, "watch").mockImplementation((name) => {
      this.#watched.add(name);
      this.#deliver(name);
      return () => {};
    });
    for (const name of SHELL_VIEWS) this.#deliver(name);
    publish({ link: { state: "open" } });
  }

  #deliver(name: string): void {
    const view = this.#views.get(name);
    if (view === undefined || !this.#watched.has(name)) return;
    const [cols, rows] = [[...viewState(name)!.cols], [...(view.rows ?? [])] as SnapFrame["rows"]];
    foldFrames([{ view: name, frame: { t: "snap", seq: 1, ts: Date.now(), next: "", cols, rows, info: view.info } }]);
    publish();
  }

  async #respond(url: URL, { method = "GET", body, headers }: RequestInit): Promise<Response> {
    const path = `${method} ${url.pathname.replace(/^\/v1/, "")}`;
    const request = `${path}${decodeURIComponent(url.search)}`;
    const parsed = body === undefined || body === null ? undefined : parseBody(await new Response(body).text());
    this.requests.push(parsed === undefined ? [request] : [request, parsed]);
    if (method !== "GET") this.lastHeaders = new Headers(headers);
    const scripted = this.#responses.get(request) ?? this.#responses.get(path) ?? new Promise(() => {});
    const response: unknown = await (typeof scripted === "function" ? scripted(url, parsed) : scripted);
    return response instanceof Response ? response : Response.json(response);
  }
}

interface ContentProps {
  readonly subscribe: (onChange: () => void) => () => void;
  readonly read: () => ReactNode;
  readonly hasRoute: boolean;
}

/** A page that reads parameters from its route goes away when the user leaves that route. */
function Content({ subscribe, read, hasRoute }: ContentProps) {
  const element = useSyncExternalStore(subscribe, read);
  const hasLeft = useMatches({ select: (matches) => matches.at(-1)!.routeId.endsWith("/$") });
  return h(Suspense, null, hasRoute && hasLeft ? null : element);
}

function parseBody(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Tests read the items of every row's menu at once, so menus are plain elements and always open. Hints never open. */
function keepMenusOpen(): void {
  const replace = <Props>(component: object, renderPlain: (props: Props) => ReactNode) =>
    vi.spyOn(component as { render: typeof renderPlain }, "render").mockImplementation(renderPlain);
  replace(DropdownMenu.Separator, () => null);
  replace(DropdownMenu.Item, ({ onSelect, ...item }: ComponentProps<typeof DropdownMenu.Item>) =>
    h("button", { ...(item as object), type: "button", role: "menuitem", onClick: onSelect as never }),
  );
  vi.spyOn(hints, "Hint").mockImplementation(({ children }) => h(Fragment, null, children));
  vi.spyOn(menus, "MenuContent").mockImplementation(({ children }) => h("div", { role: "menu" }, children));
  vi.spyOn(menus, "ActionMenu").mockImplementation(({ testId, children }) =>
    h("div", { role: "menu", "data-testid": testId }, children),
  );
}
