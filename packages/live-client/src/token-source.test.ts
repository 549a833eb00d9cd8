import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { nextCallNumber } from "./call-order.ts";
import { HttpClient } from "./http.ts";
import { TokenSource } from "./token-source.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("concurrent callers share a token, which is renewed halfway through its lifetime", async () => {
  let count = 0;
  const tokens = new TokenSource(async () => ({ token: `t${++count}`, expires_in_s: 10 }));
  expect(await Promise.all([tokens.get(), tokens.get()])).toEqual(["t1", "t1"]);
  vi.advanceTimersByTime(4_999);
  expect(await tokens.get()).toBe("t1");
  vi.advanceTimersByTime(1);
  expect(await tokens.get()).toBe("t2");
  tokens.rejected("t1");
  expect(await tokens.get()).toBe("t2");
});

test("while the callback fails, it is retried with backoff and the old token is used until it is rejected", async () => {
  const callback = vi.fn<() => string | Response>(() => new Response(null, { status: 503 }));
  callback.mockReturnValueOnce("old");
  const tokens = new TokenSource(callback);
  tokens.expiresIn(await tokens.get(), 0);
  for (let elapsedMs = 0; elapsedMs < 10_000; elapsedMs += 50) {
    expect(await tokens.get()).toBe("old");
    vi.advanceTimersByTime(50);
  }
  expect(callback.mock.calls.length).toBeGreaterThan(5);
  expect(callback.mock.calls.length).toBeLessThan(11);
  tokens.rejected("old");
  await expect(tokens.get()).rejects.toThrow("the token callback failed: its request got status 503");
});

test("a callback that hangs or returns no token fails without quoting the result", async () => {
  const hanging = new TokenSource(() => new Promise(() => {})).get().catch(String);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await hanging).toMatch(/it timed out$/);
  await expect(new TokenSource(() => "Bearer secret").get()).rejects.toThrow(/failed: it returned no valid token$/);
});

test("a request that gets 401 is retried once with a new token", async () => {
  let count = 0;
  const sent: (string | null)[] = [];
  const http = new HttpClient({
    baseUrl: "",
    tokens: new TokenSource(() => `t${++count}`),
    async fetch(_url, init) {
      sent.push(new Headers(init?.headers).get("authorization"));
      return Response.json({ type: "t", status: 401, detail: "expired", side_effects: "none" }, { status: 401 });
    },
  });
  await expect(http.produce("orders", "[]")).rejects.toThrow("expired");
  expect(sent).toEqual(["Bearer t1", "Bearer t2"]);
});

test("PC7 renewals share a call of the callback that starts after them", async () => {
  let count = 0;
  const tokens = new TokenSource(async () => `t${++count}`);
  const calls = [tokens.get(), tokens.renew(), tokens.renew(), tokens.get()];
  expect(await Promise.all(calls)).toEqual(["t1", "t2", "t2", "t2"]);
});

test("a failed renewal keeps the token, unless it is discarded", async () => {
  const callback = vi.fn<() => string | Response>(() => new Response(null, { status: 401 }));
  const tokens = new TokenSource(callback.mockReturnValueOnce("ann"));
  expect([await tokens.get(), await tokens.renew()]).toEqual(["ann", "ann"]);
  await expect(tokens.renew(true)).rejects.toThrow("its request got status 401");
});

test("a new renewal or a sign-out may start another user's calls, and a shared one cannot (WB10)", async () => {
  const tokens = new TokenSource(() => Response.json({ token: "t" }));
  const startsUser = [false, false, true].map((isDiscarded) => {
    const call = nextCallNumber();
    void tokens.renew(isDiscarded);
    return call < tokens.requestNumber;
  });
  expect([startsUser, await tokens.get()]).toEqual([[true, false, true], "t"]);
});

test("a token survives an earlier discard and the rejection of another, and a success resets the backoff", async () => {
  const callback = vi.fn<() => string>(() => "");
  const tokens = new TokenSource(callback);
  for (let count = 0; count < 3; count++) await expect(tokens.renew(true)).rejects.toThrow("no valid token");
  callback.mockReturnValueOnce("ann");
  await tokens.renew(true);
  tokens.rejected("other");
  expect(await tokens.renew()).toBe("ann");
  callback.mockReturnValue("bob");
  vi.advanceTimersByTime(250);
  expect(await tokens.get()).toBe("bob");
});
