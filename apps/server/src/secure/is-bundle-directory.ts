import { existsSync } from "node:fs";
import { join } from "node:path";

/** Whether `vitrine bundle` wrote the directory. Commands check this before they load the code for bundles. */
export function isBundleDirectory(dir: string): boolean {
  const has = (name: string) => existsSync(join(dir, name));
  // A project's own `data` may have a file of one of these names.
  const isPart = has("security/cluster-ca.pem") && (has("bundle.json") || has("gateway.json"));
  return !has("cluster.json") && (isPart || has("operator/bundle.json"));
}
