export { shareOwnRegistry } from "./registry-converters/own-registry.ts";

/** The module from which connector threads load the built-in plugins. */
export const CONNECTORS_MODULE = new URL("./index.ts", import.meta.url);
export const CONVERTERS_MODULE = new URL("./registry-converters/index.ts", import.meta.url);
