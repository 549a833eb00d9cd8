import { isListenerVariable } from "../layout/broker-listeners.ts";
import { INSTALLATION } from "../installation.ts";
import { MERGED_VARIABLES } from "../secure/secure-settings.ts";
import { PASSWORD_VARIABLE } from "../secure/security-files.ts";

/** The environment of child processes. */
export function childEnv(isSecured = false): NodeJS.ProcessEnv {
  const isOmitted = (name: string) =>
    isListenerVariable(name) || name === PASSWORD_VARIABLE || (isSecured && MERGED_VARIABLES.test(name));
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isOmitted(name))),
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] ?? INSTALLATION.compileCacheDir,
  };
}
