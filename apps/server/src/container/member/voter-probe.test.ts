import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Progress } from "../../up/progress.ts";
import type { MemberPlan } from "./member-plan.ts";
import { SECRET_VARIABLE } from "./member-security.ts";
import { reportWaiting } from "./voter-probe.ts";

/** A voter that resets every connection. */
async function unreachableVoter() {
  const server = createServer((socket) => socket.resetAndDestroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
}

async function firstReport(voters: readonly object[], roles: readonly string[]): Promise<string> {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const plan = { voters, secret: "secret", node: { "vitrine.log.file": "node.log" }, identity: { roles } };
  const { promise, resolve } = Promise.withResolvers<string>();
  const stop = reportWaiting(plan as unknown as MemberPlan, { line: resolve } as unknown as Progress);
  vi.advanceTimersByTime(5_000);
  return promise.finally(stop);
}

test.each([
  { count: 1, roles: ["broker"], hasHint: true },
  { count: 1, roles: ["controller"], hasHint: false },
  { count: 1, roles: ["broker", "controller"], hasHint: false },
  { count: 3, roles: ["broker"], hasHint: false },
])("CM3 the report names each unreachable voter, and hints at the secret for a lone one: %j", async (row) => {
  const voters = await Promise.all(Array.from({ length: row.count }, unreachableVoter));
  const report = await firstReport(voters, row.roles);
  expect(report).toMatch(/^Waiting for the controller quorum: /);
  expect(report.match(/\S+(?= is unreachable)/g)).toEqual(voters.map(({ host, port }) => `${host}:${port}`));
  expect(report.includes(`set ${SECRET_VARIABLE} in every container`)).toBe(row.hasHint);
});

test("CM3 if no voter has a problem, the report refers to the log file", async () => {
  expect(await firstReport([], ["broker"])).toMatch(/^Waiting to join the cluster\..* see node\.log\.$/);
});
