import { isListenerVariable } from "../layout/broker-listeners.ts";
import { INSTALLATION } from "../installation.ts";

/** The environment of child processes. */
export function childEnv(): NodeJS.ProcessEnv {
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isListenerVariable(name))),
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? INSTALLATION.compileCacheDir,
  };
}
