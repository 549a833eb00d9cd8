/** Rejects a misspelt option of a caller without type checks, which would otherwise have no effect (PC17). */
import { closest } from "@vitrine/core";
import { invalidOption } from "./problem-error.ts";

/** Throws a ProblemError. The type of `known` makes it list every option. */
export function checkOptions<Options extends object>(
  call: string,
  options: Options | undefined,
  known: Record<keyof NoInfer<Options>, 1>,
): void {
  // `process.on("SIGTERM", worker.stop)` passes the signal's name.
  if (typeof options !== "object") return;
  const names = Object.keys(known);
  for (const [name, value] of Object.entries(options ?? {})) {
    if (value === undefined || names.includes(name)) continue;
    const nearest = closest(name, names);
    const fix = nearest ? `did you mean ${nearest}?` : `it takes ${names.join(", ") || "none"}`;
    throw invalidOption(`${call}() has no option ${name}; ${fix}`);
  }
}

/** The options that all reads, stores and hooks share. */
export const SELECTION = { filter: 1, partitions: 1, valueFormat: 1 } as const;
export const STORE_OPTIONS = { filter: 1, partitions: 1, valueFormat: 1, from: 1, initial: 1, onError: 1 } as const;
