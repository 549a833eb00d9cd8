/** The ACL rules that the console evaluates. Unlike the package's main entry, this one also loads in a browser. */
export * from "./patterns.ts";
export * from "./permissions.ts";
export * from "./roles.ts";
