/** Records, outcomes and a clock for the tests of the write path's parts. */
import { expectedProblem, type Problem } from "@vitrine/api";
import { ANONYMOUS, type ErrorName } from "@vitrine/core";
import type { Identity } from "@vitrine/http-server";
import { type Failure, failureOf, type NewRecord, type ProduceOutcome } from "@vitrine/kafka-client";
import { UNRESTRICTED } from "@vitrine/security";
import { onTestFinished, vi } from "vitest";

export const IDENTITY = { principal: ANONYMOUS, permissions: UNRESTRICTED } as Identity;

export const range = (count: number) => Array.from({ length: count }, (_, index) => index);
const bytesOf = (text: string | null) => (text === null ? null : Buffer.from(text));

export function recordOf(value: string | null, key: string | null = null): NewRecord {
  return { key: bytesOf(key), value: bytesOf(value), headers: [], timestampMs: 1 };
}

export function textsOf(records: readonly NewRecord[]): string[] {
  return records.map(({ value }) => Buffer.from(value ?? []).toString());
}

export function written(firstOffset: number): ProduceOutcome & { ok: true } {
  return { ok: true, firstOffset, logAppendTimeMs: null, leader: 1, leaderEpoch: 0 };
}

export function failed(error: ErrorName, sideEffects: Failure["sideEffects"] = "none") {
  return { ok: false, failure: failureOf(error, error, { sideEffects }) } as const;
}

/** The problem that `run` fails with; null if it succeeds. */
export async function problemFrom(run: () => unknown): Promise<Problem | null> {
  try {
    await run();
    return null;
  } catch (error) {
    const problem = expectedProblem(error);
    if (problem === null) throw error;
    return problem;
  }
}

export function useFakeClock(): void {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
}

export const pass = (ms = 0) => vi.advanceTimersByTimeAsync(ms);

/** The promise's value after that much fake time, or "pending". */
export async function after<Value>(ms: number, promise: Promise<Value>): Promise<Value | "pending"> {
  await pass(ms);
  return Promise.race([promise, Promise.resolve("pending" as const)]);
}
