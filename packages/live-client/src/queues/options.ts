/** Validates and converts the options of callers, who may use plain JavaScript. */
import { definedFields } from "../defined-fields.ts";
import type { ReceiveRequest } from "./queue-calls.ts";
import type { AddOptions, ReceiveOptions } from "./queue-types.ts";

/** A longer timer would fire at once. */
export const TIMER_MS_MAX = 2 ** 31 - 1;
const DELAY_MS_MAX = 7 * 24 * 3_600_000;

export function checkInteger(name: string, value: number | undefined, min: number, max: number): void {
  if (value === undefined || (Number.isInteger(value) && value >= min && value <= max)) return;
  const shown = typeof value === "number" ? value : JSON.stringify(value);
  throw new RangeError(`${name} must be an integer from ${min} to ${max}, but got ${shown}`);
}

export function receiveRequest({ max, waitMs, lockMs, name, valueFormat }: ReceiveOptions): ReceiveRequest {
  checkInteger("waitMs", waitMs, 0, 60_000);
  return definedFields({ max, wait_ms: waitMs, lock_ms: lockMs, worker: name, value_format: valueFormat });
}

/** A computed delay may have a fraction, or be already over. */
export function checkedDelayMs(name: string, given: number): number {
  const delayMs = Number.isNaN(Math.ceil(given)) ? given : Math.max(0, Math.ceil(given));
  checkInteger(name, delayMs ?? NaN, 0, DELAY_MS_MAX);
  return delayMs;
}

/** Other queue libraries have more options, which must not be ignored silently. */
export function addDelayMs({ delay, delayMs, ...others }: AddOptions = {}): number {
  const [unknown] = Object.keys(definedFields(others));
  if (unknown !== undefined) throw new TypeError(`add() has no option ${unknown}; it takes only delay or delayMs`);
  if (delay === undefined) return checkedDelayMs("delayMs", delayMs ?? 0);
  if (delayMs !== undefined) throw new TypeError("add() got both delay and delayMs; specify one of them");
  return checkedDelayMs("delay", delay);
}

/** Distinguishes workers that share an address. */
export function defaultWorkerName(): string {
  const { process } = globalThis as {
    process?: { pid: number; getBuiltinModule?(id: "node:os"): { hostname(): string } };
  };
  const host = process?.getBuiltinModule?.("node:os").hostname().slice(0, 100);
  return host === undefined ? `worker-${Math.random().toString(36).slice(2, 8)}` : `${host}:${process!.pid}`;
}
