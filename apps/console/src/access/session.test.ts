import type { SessionUser } from "@vitrine/api";
import { expect, onTestFinished, test, vi } from "vitest";
import { acl, alice } from "../../test/fixtures.ts";
import { allowsOf } from "./evaluate.ts";
import { pageAccess } from "./page-access.ts";
import { ADMINISTRATOR, denialReason, onGroup, onTopic, onTopicOrCluster, onTransactionalId } from "./permission.ts";

let loads = 0;

/** Loads the module again, as a page load does. `navigations` lists where the page then went. */
async function loadPage(user: SessionUser | null) {
  const gateway = { user, isDown: false, reads: 0 };
  const navigations: string[] = [];
  const document = Object.assign(new EventTarget(), { hidden: false, body: { hidden: false } });
  let url = "";
  const globals = {
    document,
    addEventListener() {},
    history: { replaceState: (_state: unknown, _title: string, next: string) => (url = next) },
    location: {
      pathname: "/c/test/topics",
      search: "?q=pay",
      reload: () => navigations.push(url),
      replace: (next: string) => navigations.push(next),
    },
    async fetch(input: string, { method }: RequestInit) {
      if (gateway.isDown) throw new TypeError("Failed to fetch");
      if (!input.endsWith("/session")) return new Response(null, { status: Number(input) });
      if (method === "DELETE") gateway.user = null;
      else gateway.reads++;
      return Response.json({ control: false, security: { user: gateway.user, sign_in: ["password"] } });
    },
  };
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
  const fresh = `./session.ts?load=${++loads}`;
  const session = (await import(/* @vite-ignore */ fresh)) as typeof import("./session.ts");
  await session.refreshSession();
  session.watchSession();
  const allows = () => session.sessionStore.getState().allows;
  return { ...session, gateway, navigations, document, allows };
}

test("permissions follow the user's ACLs, and keep their identity while those are unchanged", async () => {
  const page = await loadPage(alice("READ TOPIC orders"));
  const before = page.allows();
  expect([before(onTopic("READ", "orders")), before(onTopic("WRITE", "orders"))]).toEqual([true, false]);
  page.gateway.user = { ...alice("READ TOPIC orders"), expires_ms: 5 };
  await page.refreshSession();
  expect([page.allows() === before, page.currentUser()?.expires_ms]).toEqual([true, 5]);
  page.gateway.user = alice("WRITE TOPIC orders");
  await page.refreshSession();
  page.gateway.isDown = true;
  await page.refreshSession();
  expect([page.allows()(onTopic("READ", "orders")), page.allows()(onTopic("WRITE", "orders"))]).toEqual([false, true]);
  expect([page.navigations, page.sessionStore.getState().control]).toEqual([[], false]);
});

test.each([
  ["ends", alice(), null, "/c/test/topics?q=pay#session-ended"],
  ["belongs to another user", alice(), { ...alice(), principal: "User:bob" }, "/c/test/topics?q=pay"],
])("when the session %s, the page is hidden and reloaded once", async (_what, before, after, url) => {
  const page = await loadPage(before);
  page.gateway.user = after;
  await page.refreshSession();
  await page.refreshSession();
  expect([page.navigations, page.document.body.hidden, page.currentUser()]).toEqual([[url], true, before]);
});

test("signing out leaves the URL behind, and is not reported as an ended session", async () => {
  const page = await loadPage(alice());
  await Promise.all([page.signOut(), page.refreshSession()]);
  expect([page.navigations, page.document.body.hidden]).toEqual([["/"], true]);
});

test.each([
  [401, true],
  [403, true],
  [404, false],
])("status %i checks the session: %s", async (status, checks) => {
  const page = await loadPage(alice());
  await page.sessionFetch(String(status));
  await vi.advanceTimersByTimeAsync(0);
  expect(page.gateway.reads > 1).toBe(checks);
});

test("the session is polled only while the tab is visible", async () => {
  const page = await loadPage(alice());
  page.document.hidden = true;
  page.gateway.user = null;
  await vi.advanceTimersByTimeAsync(60_000);
  expect(page.navigations).toEqual([]);
  page.document.hidden = false;
  await vi.advanceTimersByTimeAsync(3_000);
  await vi.waitFor(() => expect(page.navigations).toHaveLength(1));
});

test("hosts, prefixes, denials, token scopes and reserved names all limit a user", () => {
  const acls = [
    acl("ALL TOPIC app-", { pattern_type: "PREFIXED", host: "10.0.0.1" }),
    acl("WRITE TOPIC app-log", { permission: "DENY" }),
  ];
  const writable = (fields: Partial<SessionUser>) => {
    const allows = allowsOf({ ...alice(), host: "10.0.0.1", acls, ...fields });
    return ["app-a", "app-b", "app-log", "other", null].filter((name) => allows(onTopic("WRITE", name)));
  };
  expect(writable({})).toEqual(["app-a", "app-b", null]);
  expect(writable({ host: "10.0.0.2" })).toEqual([]);
  expect(writable({ allow_if_no_acl: true })).toEqual(["app-a", "app-b", "other", null]);
  expect(writable({ super_user: true, scope: [acl("WRITE TOPIC app-log")] })).toEqual(["app-log", null]);
  expect(writable({ reserved: [{ resource_type: "TOPIC", resource_name: "app-b" }] })).toEqual(["app-a", null]);
});

test("a denial names the first permission that is missing", () => {
  const allows = allowsOf(alice("DESCRIBE GROUP jobs", "CREATE CLUSTER", "DESCRIBE TOPIC orders"));
  const pages = [
    { topic: "orders" },
    { topic: "x" },
    { group: "x" },
    { queue: "jobs" },
    { subject: "x" },
    { application: "x" },
    {},
  ];
  expect(pages.map((params) => denialReason(allows, pageAccess("clients", params)?.requires))).toEqual([
    null,
    "Requires DESCRIBE on topic x.",
    "Requires DESCRIBE on group x.",
    "Requires DESCRIBE_CONFIGS on group jobs.",
    "Requires DESCRIBE on subject x.",
    "Requires READ on topic x-streams-status.",
    "Requires DESCRIBE on the cluster.",
  ]);
  const controls = [
    onTopicOrCluster("CREATE", "x"),
    onTopicOrCluster("DELETE", null),
    onGroup("READ", "*"),
    onTransactionalId("WRITE", "t"),
    ADMINISTRATOR,
    pageAccess("topics", {})?.requires,
  ];
  expect(controls.map((requirement) => denialReason(allows, requirement))).toEqual([
    null,
    "Requires DELETE on a topic.",
    "Requires READ on all groups.",
    "Requires WRITE on transactional ID t.",
    "Requires an administrator (ALTER on the cluster).",
    null,
  ]);
});
