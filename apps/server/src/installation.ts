/** Paths of this installation's parts: source files in a checkout, built files in the package. */
import { retainCompileCache } from "./compile-cache.ts";

// Every process loads this first, as an ES module. An import would run each getter of `node:fs`, which load more.
const { accessSync, constants, statSync } = process.getBuiltinModule("node:fs");
const { join, resolve } = process.getBuiltinModule("node:path");

const HERE = import.meta.dirname;
const ROOT = resolve(HERE, "../../..");
const isBuilt = !import.meta.url.endsWith(".ts");
/** The checkout's root, which is compiled into a checkout's cached build. null in the published package. */
const checkout = isBuilt ? (process.env.VITRINE_CHECKOUT ?? null) : ROOT;
/** The archive and the Python wheel bring their own Node. */
const isStandalone = process.execPath === resolve(HERE, "../runtime/node");

export interface Installation {
  /** How a user runs the command. */
  readonly command: string;
  /** Starts one node: broker, controller or both. */
  readonly brokerEntry: string;
  /** Starts the gateway under the supervisor. */
  readonly gatewayEntry: string;
  /** The console's built files. */
  readonly consoleDir: string;
  /** The sources from which `consoleDir` is built; null in the published package. */
  readonly consoleSources: string | null;
  /** The browser client. It is part of a build; beside the sources, only `pnpm dev` writes it. */
  readonly clientFile: string;
  /** The pages of the manual. */
  readonly docsDir: string;
  /** The compile cache, which saves each process a few hundred milliseconds of parsing. */
  readonly compileCacheDir: string;
}

export const INSTALLATION: Installation = {
  command: isStandalone ? "vitrine" : checkout === null ? "npx vitrine" : "npx -y pnpm@12 vitrine",
  brokerEntry: isBuilt ? join(HERE, "broker.js") : join(ROOT, "apps/server/src/node/main.ts"),
  gatewayEntry: join(HERE, isBuilt ? "gateway-main.js" : "gateway/gateway-main.ts"),
  consoleDir: checkout === null ? join(HERE, "console") : join(checkout, "apps/console/dist"),
  consoleSources: checkout === null ? null : join(checkout, "apps/console"),
  clientFile: isBuilt ? join(HERE, "client.js") : join(ROOT, "node_modules/.cache/vitrine-pages/client.js"),
  docsDir: checkout === null ? join(HERE, "docs") : join(checkout, "apps/docs"),
  compileCacheDir: compileCacheDir(),
};

function isReadOnly(dir: string): boolean {
  try {
    accessSync(dir, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ENOENT";
  }
}

function compileCacheDir(): string {
  const { XDG_CACHE_HOME, HOME } = process.env;
  const userCache = XDG_CACHE_HOME || (HOME && join(HOME, ".cache"));
  // pip does not uninstall files that it did not write.
  if (userCache && (isStandalone || isReadOnly(HERE))) {
    // Node adds a file for each new path, so a reinstallation gets its own directory, which is deleted as a whole.
    const { ino, ctimeMs } = statSync(HERE);
    const dir = resolve(userCache, "vitrine/compiled", `${ino}-${Math.floor(ctimeMs)}`);
    retainCompileCache(dir);
    return dir;
  }
  return isBuilt ? join(HERE, ".compile-cache") : join(ROOT, "node_modules/.cache/vitrine-compile");
}
