import { expect, test } from "vitest";
import { createControlGuard } from "./control-guard.ts";

function guard() {
  return createControlGuard({ clusterId: "C1", token: "secret", tickets: ["first"] });
}

test("process control accepts only the current start-up token", () => {
  const access = guard();
  expect(access.mayControl({ authorization: "Bearer secret" })).toBe(true);
  for (const authorization of ["Bearer secre", "Bearer secrets", "Basic secret", "secret", ""])
    expect(access.mayControl({ authorization })).toBe(false);
  expect(access.mayControl({})).toBe(false);
  expect(createControlGuard({ clusterId: "C1", token: null }).mayControl({ authorization: "Bearer null" })).toBe(false);
});

test("a session does not survive a restart, and the error explains how to get a ticket", () => {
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

test("tickets expire, and the oldest sessions are evicted at the limit", () => {
  const access = guard();
  expect(access.redeem(access.issueTicket(-1)!)).toBeNull();
  const first = access.redeem(access.issueTicket(60_000)!)!.split(";")[0]!;
  for (let i = 0; i < 1_000; i++) access.redeem(access.issueTicket(60_000)!);
  expect(access.mayControl({ cookie: first })).toBe(false);
});

test("pages from other allowed origins cannot use the console's session for process control", () => {
  const access = createControlGuard({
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
