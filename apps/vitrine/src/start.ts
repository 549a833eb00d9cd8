/**
 * `pnpm start`: the `vitrine` command in a checkout. It runs a cached build, which starts three times as fast as the
 * sources.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { checkoutBuild } from "./checkout-build.ts";

async function entry(): Promise<string> {
  try {
    return join(await checkoutBuild(), "vitrine.js");
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    process.stderr.write(
      `vitrine: the build failed, so Vitrine runs from its sources and starts more slowly: ${reason}\n`,
    );
    return join(import.meta.dirname, "../../cli/src/main.ts");
  }
}

await import(pathToFileURL(await entry()).href);
