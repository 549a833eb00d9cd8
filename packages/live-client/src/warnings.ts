const WARNINGS_MAX = 100;
const warned = new Set<string>();

/** A hook or a store would otherwise repeat its warning for each render or reconnect. */
export function warnOnce(message: string | undefined): void {
  if (!message || warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  console.warn(`Vitrine: ${message}`);
}

/** For callers without type checks (PC17). The type of `known` makes it list every option. */
export function checkOptions<Options extends object>(
  call: string,
  options: Options | undefined,
  known: Record<keyof NoInfer<Options>, 1>,
): void {
  for (const [name, value] of Object.entries(options ?? {}))
    if (value !== undefined && !Object.hasOwn(known, name))
      warnOnce(`${call}() ignores the unknown option ${name}; it takes ${Object.keys(known).join(", ") || "none"}`);
}

/** The options that all reads, stores and hooks share. */
export const SELECTION = { filter: 1, partitions: 1, valueFormat: 1 } as const;
export const STORE_OPTIONS = { filter: 1, partitions: 1, valueFormat: 1, from: 1, initial: 1, onError: 1 } as const;
