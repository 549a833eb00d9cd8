import { expect, test } from "vitest";
import { accessRules, checkHostAndOrigin, isFromOwnPage, isRecordsOnlyPage } from "./host-and-origin.ts";

const rules = accessRules({ allowedHosts: ["vitrine.lan"], allowedOrigins: ["http://localhost:5173"] });

const ACCESS_OPTIONS: readonly [string, string, Record<string, string>, number][] = [
  ["curl", "POST", { host: "localhost:8080" }, 200],
  ["an address", "GET", { host: "127.0.0.1:1" }, 200],
  ["IPv6", "GET", { host: "[::1]:8080" }, 200],
  ["a configured name", "GET", { host: "Vitrine.LAN:8080" }, 200],
  ["rebinding", "GET", { host: "evil.test:8080" }, 421],
  ["a name with an allowed prefix", "GET", { host: "localhost.evil.test" }, 421],
  ["no host", "GET", {}, 421],
  [
    "the console's own page",
    "POST",
    { host: "localhost:8080", origin: "http://localhost:8080", "sec-fetch-site": "same-origin" },
    200,
  ],
  [
    "the console behind a proxy that terminates TLS",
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

test("the error identifies a proxy that does not forward the Host header", () => {
  const headers = { host: "127.0.0.1:8080", origin: "https://vitrine.lan", "sec-fetch-site": "same-origin" };
  expect(checkHostAndOrigin(rules, { method: "POST", headers, upgrade: false })?.detail).toContain(
    "forward the browser's Host header",
  );
});

test.each([
  ["http://localhost:3000", "--allow-origin http://localhost:3000 (for a standalone broker, set"],
  ["null", "serve it over HTTP"],
])("a page from %s gets a hint", (origin, hint) => {
  const headers = { host: "127.0.0.1:8080", origin };
  expect(checkHostAndOrigin(rules, { method: "POST", headers, upgrade: false })?.detail).toContain(hint);
});

test.each([
  ["https://a.b.shop.test", "records"],
  ["https://a.shop.test", "all"],
  ["https://x.staff.shop.test", "all"],
  ["https://blog.staff.shop.test", "records"],
  ["https://kafka.shop.test", "all"],
  ["moz-extension://1-2", "all"],
  ["chrome-extension://abc", "records"],
  ["https://shop.test", "none"],
  ["https://othershop.test", "none"],
  ["https://b.shop.test.other.test", "none"],
  ["https://b.shop.test:8443", "none"],
  ["http://b.shop.test", "none"],
])("HS10: the access of %s is %s", (origin, expected) => {
  const limited = ["https://*.shop.test", "https://blog.staff.shop.test", "moz-extension://*"];
  const allowedOrigins = [
    "admin:https://*.staff.shop.test",
    ...limited,
    "chrome-extension://*",
    "admin:moz-extension://*",
    "admin:https://a.shop.test",
  ];
  const shop = accessRules({ allowedHosts: ["kafka.shop.test"], allowedOrigins });
  const headers = { host: "kafka.shop.test", origin };
  const problem = checkHostAndOrigin(shop, { method: "POST", headers, upgrade: false });
  expect(problem ? "none" : isRecordsOnlyPage(shop, headers) ? "records" : "all").toBe(expected);
});

test.each([
  [undefined, undefined, false],
  [undefined, "same-origin", true],
  ["HTTP://Vitrine.lan", undefined, true],
  ["http://other.test", undefined, false],
  ["http://proxy.test", "same-origin", true],
  ["http://vitrine.lan", "same-site", false],
  ["http://vitrine.lan", "cross-site", false],
])("the origin %s with Sec-Fetch-Site %s is the server's own page: %s", (origin, site, expected) => {
  expect(isFromOwnPage({ host: "vitrine.LAN:80", origin, "sec-fetch-site": site })).toBe(expected);
});

test("an empty origin does not match a missing host", () => {
  expect(isFromOwnPage({ origin: "http://" })).toBe(false);
});

test.each([
  ["HEAD", "navigate", true],
  ["POST", "navigate", false],
  ["GET", "no-cors", false],
])("a sibling site's %s request in the mode %s counts as a link: %s", (method, mode, isLink) => {
  const headers = { host: "localhost", "sec-fetch-site": "same-site", "sec-fetch-mode": mode };
  expect(checkHostAndOrigin(rules, { method, headers, upgrade: false })?.type).toBe(
    isLink ? undefined : "/problems/foreign-origin",
  );
});

test.each([
  ["http://vitrine.lan", "localhost", "reverse proxy"],
  ["https://vitrine.lan", "localhost", "reverse proxy"],
  ["http://vitrine.lan:81", "vitrine.lan", "http://vitrine.lan:81"],
  ["http://localhost:81", "vitrine.lan", "http://localhost:81"],
  ["http://shop.test", "localhost", "http://shop.test"],
  ["null", "localhost", "file"],
  ["x".repeat(201), "localhost", `"${"x".repeat(200)}"`],
])("a rejected origin gets the advice that fits it (%#)", (origin, host, advice) => {
  expect(checkHostAndOrigin(rules, { method: "GET", headers: { origin, host }, upgrade: false })).toMatchObject({
    type: "/problems/foreign-origin",
    detail: expect.stringContaining(advice),
  });
});
