import type { ChannelResult } from "@vitrine/broker";
import { ANONYMOUS, errorCode } from "@vitrine/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { AuditReporter } from "./audit-reporter.ts";

test("an entry is retried after NOT_CONTROLLER, and each unconfirmed one is counted and logged", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const calls: ((result: ChannelResult) => void)[] = [];
  const warnings: string[] = [];
  const reporter = new AuditReporter(
    { callController: (_apiKey, _body, _timeoutMs, onResult) => void calls.push(onResult) },
    (_level, message) => void warnings.push(message),
  );
  const actor = { principal: "User:dana", via: "http", address: null, software: null } as const;
  const add = () => reporter.add({ principal: ANONYMOUS, actor }, { action: "http-request", changes: [] });
  add();
  calls.pop()!({ ok: true, body: { responses: [{ errorCode: errorCode("NOT_CONTROLLER") }] } });
  vi.runAllTimers();
  calls.pop()!({ ok: true, body: { responses: [] } });
  for (let count = 0; count < 1_001; count++) add();
  calls.pop()!({ ok: false, reason: "timeout" });
  expect(warnings).toEqual([
    expect.stringMatching(/1 so far.*already waiting.*User:dana/),
    expect.stringMatching(/2 so far.*timeout.*http-request/),
  ]);
});
