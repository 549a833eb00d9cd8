/** The agent side of the line protocol in agent.ts, for Node clients. */
import { flushCompileCache } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import type { AgentEvent } from "./agent.ts";

export type Handlers = Readonly<Record<string, (args: never) => Promise<unknown>>>;

export function emit(event: AgentEvent): void {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

/** Handles input lines concurrently, and prints each handler's result, until the input ends. */
export function serve(handlers: Handlers): void {
  // Node writes the cache at exit, which a killed agent never reaches.
  flushCompileCache();
  createInterface({ input: process.stdin })
    .on("line", (line) => void respond(handlers, line))
    .on("close", () => process.exit(0));
}

let isFinishing = false;

/** Makes `sendSequence` stop after its final `more` values. */
export function finishSequence(): void {
  isFinishing = true;
}

/** Sends `0`, `1`, ... ten at a time, until `more` values after `finishSequence`. Returns the count. */
export async function sendSequence(more: number, send: (values: readonly string[]) => Promise<void>): Promise<number> {
  let count = 0;
  for (let left = more; left > 0; left -= isFinishing ? 10 : 0) {
    await send(Array.from({ length: 10 }, (_, i) => String(count + i)));
    count += 10;
    emit({ event: "sent", count });
    await sleep(5);
  }
  return count;
}

async function respond(handlers: Handlers, line: string): Promise<void> {
  const { id, op, args } = JSON.parse(line) as { id: number; op: string; args: never };
  try {
    const handler = handlers[op];
    if (handler === undefined) throw new Error(`this client has no ${op}`);
    const result = await handler(args);
    process.stdout.write(`${JSON.stringify({ id, result: result ?? {} })}\n`);
  } catch (error) {
    process.stdout.write(`${JSON.stringify({ id, error: textOf(error) })}\n`);
  }
}

/** The error's message, including those of nested errors. */
function textOf(error: unknown): string {
  if (!(error instanceof Error)) return JSON.stringify(error);
  const parts = error as { errors?: unknown[]; partitions?: { error?: unknown }[] };
  const inner = [...(parts.errors ?? []), ...(parts.partitions ?? []).map((one) => one.error)].map((one) =>
    textOf(one),
  );
  return [error.message, ...inner].join(": ");
}
