/** JSON whose numbers keep all their digits. It uses no Node API. */
export * from "./exact-number.ts";
export * from "./parse.ts";
export * from "./stable-json.ts";
export * from "./stringify.ts";
