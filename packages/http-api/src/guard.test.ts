import { expect, test } from "vitest";
import { checkHostAndOrigin, createGuard, accessRules } from "./guard.ts";

const rules = accessRules({ allowedHosts: ["vitrine.lan"], allowedOrigins: ["http://localhost:5173"] });

const ACCESS_OPTIONS: readonly [string, string, Record<string, string>, number][] = [
  ["curl", "POST", { host: "localhost:8080" }, 200],
  ["an address", "GET", { host: "127.0.0.1:1" }, 200],
  ["IPv6", "GET", { host: "[::1]:8080" }, 200],
  ["a configured name", "GET", { host: "Vitrine.LAN:8080" }, 200],
  ["rebinding", "GET", { host: "evil.test:8080" }, 421],
  ["a name that begins well", "GET", { host: "localhost.evil.test" }, 421],
  ["no host", "GET", {}, 421],
  [
    "the console's own page",
    "POST",
    { host: "localhost:8080", origin: "http://localhost:8080", "sec-fetch-site": "same-origin" },
    200,
  ],
  [
    "the console behind a proxy that ends TLS",
    "POST",
    { host: "vitrine.lan", origin: "https://vitrine.lan", "sec-fetch-site": "same-origin" },
    200,
  ],
  [
    "the same, where the proxy writes the port",
    "POST",
    { host: "vitrine.lan:443", origin: "https://vitrine.lan" },
    200,
  ],
  ["and on another port", "POST", { host: "vitrine.lan:8443", origin: "https://vitrine.lan:8443" }, 200],
  ["another port behind the proxy", "POST", { host: "vitrine.lan", origin: "https://vitrine.lan:8443" }, 403],
  [
    "a page without TLS calls the one with it",
    "POST",
    { host: "vitrine.lan", origin: "http://vitrine.lan", "sec-fetch-site": "cross-site" },
    403,
  ],
  [
    "another port is another origin",
    "POST",
    { host: "localhost:8080", origin: "http://localhost:3000", "sec-fetch-site": "same-site" },
    403,
  ],
  [
    "a listed origin",
    "POST",
    { host: "localhost:8080", origin: "http://localhost:5173", "sec-fetch-site": "same-site" },
    200,
  ],
  [
    "a foreign fetch",
    "POST",
    { host: "localhost:8080", origin: "http://evil.test", "sec-fetch-site": "cross-site" },
    403,
  ],
  [
    "a foreign form",
    "POST",
    { host: "localhost:8080", "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" },
    403,
  ],
  ["a sandboxed frame", "POST", { host: "localhost:8080", origin: "null" }, 403],
  [
    "a foreign link to the console",
    "GET",
    { host: "localhost:8080", "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" },
    200,
  ],
  [
    "a foreign image",
    "GET",
    { host: "localhost:8080", "sec-fetch-site": "cross-site", "sec-fetch-mode": "no-cors" },
    403,
  ],
  [
    "a foreign event stream",
    "GET",
    {
      host: "localhost:8080",
      "sec-fetch-site": "cross-site",
      "sec-fetch-mode": "navigate",
      accept: "text/event-stream",
    },
    403,
  ],
  ["the address bar", "GET", { host: "localhost:8080", "sec-fetch-site": "none", "sec-fetch-mode": "navigate" }, 200],
  ["a preflight from elsewhere", "OPTIONS", { host: "localhost:8080", origin: "http://evil.test" }, 403],
];
test.each(ACCESS_OPTIONS)("%s", (_name, method, headers, status) => {
  expect(checkHostAndOrigin(rules, { method, headers, upgrade: false })?.status ?? 200).toBe(status);
});

test.each([
  ["a program", { host: "localhost:8080" }, 200],
  ["the console", { host: "localhost:8080", origin: "http://localhost:8080" }, 200],
  ["a foreign page", { host: "localhost:8080", origin: "http://evil.test" }, 403],
  ["a browser that hides its origin", { host: "localhost:8080", "sec-fetch-site": "same-origin" }, 403],
  ["a sandboxed frame", { host: "localhost:8080", origin: "null" }, 403],
  ["rebinding", { host: "evil.test", origin: "http://evil.test" }, 421],
] as const)("an upgrade by %s", (_name, headers, status) => {
  expect(checkHostAndOrigin(rules, { method: "GET", headers, upgrade: true })?.status ?? 200).toBe(status);
});

function guard() {
  return createGuard({ clusterId: "C1", token: "secret", tickets: ["first"] });
}

test("a proxy that does not pass the Host header on is named", () => {
  const headers = { host: "127.0.0.1:8080", origin: "https://vitrine.lan", "sec-fetch-site": "same-origin" };
  expect(checkHostAndOrigin(rules, { method: "POST", headers, upgrade: false })?.detail).toContain(
    "forward the browser's Host header",
  );
});

test.each([
  ["http://localhost:3000", "--allow-origin http://localhost:3000 (for a standalone broker, set"],
  ["null", "serve it over HTTP"],
])("a page of %s is told what to do", (origin, hint) => {
  const headers = { host: "127.0.0.1:8080", origin };
  expect(checkHostAndOrigin(rules, { method: "POST", headers, upgrade: false })?.detail).toContain(hint);
});

test("process control takes the token of this start and no other", () => {
  const access = guard();
  expect(access.mayControl({ authorization: "Bearer secret" })).toBe(true);
  for (const authorization of ["Bearer secre", "Bearer secrets", "Basic secret", "secret", ""])
    expect(access.mayControl({ authorization })).toBe(false);
  expect(access.mayControl({})).toBe(false);
  expect(createGuard({ clusterId: "C1", token: null }).mayControl({ authorization: "Bearer null" })).toBe(false);
});

test("who may not is told how to get a ticket: a session ends with the process that made it", () => {
  const lost = { cookie: guard().redeem("first")!.split(";")[0]! };
  const restarted = guard();
  expect(restarted.mayControl(lost)).toBe(false);
  expect(restarted.controlProblem()).toMatchObject({ status: 401, hint: expect.stringContaining("/v1/tickets") });
});

test("a ticket opens one session, once; logout ends it", () => {
  const access = guard();
  const cookie = access.redeem("first")!;
  expect(cookie).toMatch(/^vitrine_C1=[\w-]{43}; Path=\/; HttpOnly; SameSite=Strict$/);
  expect(access.redeem("first")).toBeNull();
  expect(access.redeem("unknown")).toBeNull();
  const session = { cookie: `other=1; ${cookie.split(";")[0]!}` };
  expect(access.mayControl(session)).toBe(true);
  expect(access.mayControl({ cookie: cookie.split(";")[0]!.replace("vitrine_C1", "vitrine_C2") })).toBe(false);
  expect(access.logout(session)).toContain("Max-Age=0");
  expect(access.mayControl(session)).toBe(false);
});

test("tickets end with their time, and the oldest sessions give way at the bound", () => {
  const access = guard();
  expect(access.redeem(access.issueTicket(-1)!)).toBeNull();
  const first = access.redeem(access.issueTicket(60_000)!)!.split(";")[0]!;
  for (let i = 0; i < 1_000; i++) access.redeem(access.issueTicket(60_000)!);
  expect(access.mayControl({ cookie: first })).toBe(false);
});

test("the session is the console's: pages that may call need the token for process control", () => {
  const access = createGuard({
    clusterId: "C1",
    token: "secret",
    tickets: ["first"],
    allowedOrigins: ["http://localhost:5173"],
  });
  const cookie = access.redeem("first")!.split(";")[0]!;
  const host = "localhost:8080";
  expect(access.mayControl({ host, cookie, origin: "http://localhost:8080" })).toBe(true);
  const page = { host, cookie, origin: "http://localhost:5173", "sec-fetch-site": "same-site" };
  expect(access.mayControl(page)).toBe(false);
  access.logout(page);
  expect(access.mayControl({ host, cookie })).toBe(true);
  expect(access.mayControl({ ...page, authorization: "Bearer secret" })).toBe(true);
});
