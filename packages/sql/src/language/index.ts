/** The language without the engine, for editors and command-line clients. It runs in browsers. */
export * from "./errors.ts";
export * from "./names.ts";
export type * from "./statement.ts";
export * from "./types.ts";
export { type Token, tokenize } from "./lexer.ts";
export { isScriptComplete, parseStatement, splitScript } from "./parse.ts";
export { TYPE_NAMES } from "./parse-type.ts";
export { substituteVariables } from "./variables.ts";
