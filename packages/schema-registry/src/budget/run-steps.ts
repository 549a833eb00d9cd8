/** Runs tasks in the current thread for one time slice, with a cache of parsed schemas. */
import { interruptAfter, rethrowIfOutOfSteps, truncated, withinSteps } from "@vitrine/formats/budget";
import { parseSchemaText } from "@vitrine/formats/codecs";
import type { ParsedSchema } from "@vitrine/formats/schema";
import type { SchemaSource } from "./schema-source.ts";
import { type RunTask, type TaskName, TASKS } from "./tasks.ts";

/** No further step is started after this time. */
export const SLICE_MS = 10;
/** A value up to this size starts without a timer, which would cost more than the value. */
const UNTIMED_MAX_BYTES = 16_384;
const UNTIMED_STEPS = 10_000;
const PARSED_MAX = 2_000;
const PARSED_MAX_CHARS = 32 * 1024 * 1024;

/** One task with one input. */
export interface Step {
  readonly task: TaskName;
  readonly schema: SchemaSource;
  /** The second schema of a comparison. */
  readonly other?: SchemaSource | undefined;
  readonly input: unknown;
}

export interface Slice {
  /** The outputs of the completed steps. An Error indicates a bug in a task. */
  readonly outputs: readonly object[];
  /** CPU time of the slice if the next step was interrupted, else null. */
  readonly interruptedAfterMs: number | null;
}

/** By digest, oldest first. */
const parsed = new Map<string, { readonly schema: ParsedSchema | string; readonly sizeChars: number }>();

export function runSteps(steps: readonly Step[], limitMs: number): Slice {
  const outputs: object[] = [];
  const untilMs = performance.now() + SLICE_MS;
  const hasNext = () => outputs.length < steps.length && (outputs.length === 0 || performance.now() <= untilMs);
  const runNext = () => void outputs.push(runStep(steps[outputs.length]!));
  while (isCounted(steps[outputs.length]) && withinSteps(UNTIMED_STEPS, runNext))
    if (!hasNext()) return { outputs, interruptedAfterMs: null };
  const usedMs = interruptAfter(limitMs, () => {
    while (hasNext()) runNext();
  });
  const interrupted = usedMs === null ? undefined : steps[outputs.length];
  if (interrupted === undefined) return { outputs, interruptedAfterMs: null };
  forget(interrupted);
  return { outputs, interruptedAfterMs: usedMs };
}

/** Encoders and decoders count their steps wherever time may grow faster than the value. Parsing a schema does not. */
function isCounted(step: Step | undefined): boolean {
  if (step?.task !== "encode" && step?.task !== "decode") return false;
  return (step.input as string | Uint8Array).length <= UNTIMED_MAX_BYTES && parsed.has(step.schema.digest);
}

/** Without a time limit, for callers that have no event loop to protect. */
export const runUnbounded: RunTask = (work, input) => {
  const output = runStep({ ...work, input });
  if (output instanceof Error) throw output;
  return output as never;
};

function runStep(step: Step): object {
  try {
    const schema = parse(step.schema);
    if (typeof schema === "string") return { fault: truncated(schema) };
    const other = step.other === undefined ? schema : parse(step.other);
    if (typeof other === "string") return { fault: truncated(other) };
    const output = TASKS[step.task](schema, step.input as never, other);
    return "fault" in output ? { fault: truncated(output.fault) } : output;
  } catch (error) {
    rethrowIfOutOfSteps(error);
    forget(step);
    // A stack overflow, or a string or array beyond the engine's limits.
    if (error instanceof RangeError) return { fault: "the schema or the value is nested too deeply or is too large" };
    return error instanceof Error ? error : new Error(String(error));
  }
}

/** A schema may have been left half compiled. */
function forget({ schema, other = schema }: Step): void {
  parsed.delete(schema.digest);
  parsed.delete(other.digest);
}

function parse({ digest, type, text, references, sizeChars }: SchemaSource): ParsedSchema | string {
  const known = parsed.get(digest);
  if (known !== undefined) return known.schema;
  const schema = parseSchemaText(type, text, references);
  // Summed each time, because a running total would not survive an interruption.
  let totalChars = sizeChars;
  for (const entry of parsed.values()) totalChars += entry.sizeChars;
  for (const [oldest, entry] of parsed) {
    if (parsed.size < PARSED_MAX && totalChars <= PARSED_MAX_CHARS) break;
    parsed.delete(oldest);
    totalChars -= entry.sizeChars;
  }
  parsed.set(digest, { schema, sizeChars });
  return schema;
}
