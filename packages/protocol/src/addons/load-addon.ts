/**
 * Loads native addons that the product can run without. Their binaries are optional dependencies, which are missing on
 * rare platforms and after `npm install --omit=optional`.
 */
import { createRequire } from "node:module";
import { errorMessageOf } from "@vitrine/core";

interface Addons {
  readonly "@node-rs/crc32": typeof import("@node-rs/crc32");
  readonly "@node-rs/xxhash": typeof import("@node-rs/xxhash");
  readonly "lz4-napi": typeof import("lz4-napi");
  readonly snappy: typeof import("snappy");
}

const warnings: string[] = [];

/** One message for each addon that failed to load in this thread. */
export function addonWarnings(): readonly string[] {
  return warnings;
}

/** Returns null if the addon cannot be loaded, and records a warning that names the `consequence`. */
export function loadAddon<Name extends keyof Addons>(name: Name, consequence: string): Addons[Name] | null {
  try {
    return createRequire(import.meta.url)(name) as Addons[Name];
  } catch (error) {
    warnings.push(`the native module ${name} cannot be loaded, so ${consequence}: ${errorMessageOf(error)}`);
    return null;
  }
}
