/** In MiB. Under heavy allocation V8 grows each semi-space to twice this size and rarely releases the memory. */
const HALF_OF_YOUNG_MIB = 16;
/** So much garbage may lie beside what is alive before all of it is collected; V8 itself waits for up to four times what is alive. */
const GARBAGE_PERCENT = 50;
/** The newest Node that is known to take the flag for that: one that does not would not start. */
const NODE_MAJOR_TRIED = 26;

/** V8 flags for a cluster's processes. A young generation size in NODE_OPTIONS takes precedence. */
export function heapFlags(
  env: NodeJS.ProcessEnv,
  nodeVersion = process.versions.node,
  halfOfYoungMib = HALF_OF_YOUNG_MIB,
): readonly string[] {
  const isChosen = /--max[-_]semi[-_]space[-_]size/.test(env["NODE_OPTIONS"] ?? "");
  return [
    ...(isChosen ? [] : [`--max-semi-space-size=${halfOfYoungMib}`]),
    ...(Number.parseInt(nodeVersion, 10) > NODE_MAJOR_TRIED ? [] : [`--heap-growing-percent=${GARBAGE_PERCENT}`]),
  ];
}
