/** The language without the engine, for editors and command-line clients. It runs in browsers. */
export * from "./errors.ts";
export * from "./names.ts";
export type * from "./statement.ts";
export * from "./types.ts";
