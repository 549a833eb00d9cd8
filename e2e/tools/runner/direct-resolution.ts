/**
 * Vitest's resolve hook sends its main thread a message for every import statement, to build the graph that watch mode
 * needs. The hook here runs first, and resolves most imports of this repository's sources without it.
 */
import { registerHooks, type ResolveFnOutput } from "node:module";

const ROOT_URL = new URL("../../../", import.meta.url).href;
const RELATIVE_SOURCE = /^\.\.?\/[\w./-]+\.ts$/;

let isRegistered = false;

export function useDirectResolution(): void {
  if (isRegistered) return;
  isRegistered = true;
  const resolved = new Map<string, ResolveFnOutput>();
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const { parentURL = "", conditions } = context;
      if (!parentURL.startsWith(ROOT_URL) || parentURL.includes("/node_modules/"))
        return nextResolve(specifier, context);
      if (RELATIVE_SOURCE.test(specifier))
        return { url: new URL(specifier, parentURL).href, format: "module-typescript", shortCircuit: true };
      const key = `${parentURL.slice(0, parentURL.lastIndexOf("/"))} ${specifier} ${conditions.join()}`;
      if (!resolved.has(key)) resolved.set(key, { ...nextResolve(specifier, context), shortCircuit: true });
      return resolved.get(key)!;
    },
  });
}
