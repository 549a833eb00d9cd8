/** The names that a bundle's hosts have in common, such as a load balancer's: adding them, and removing them. */
import { type AllowedHostChanges, parseAllowedHostChanges, readHostName } from "@vitrine/api";
import { commandFor } from "../command-name.ts";
import { readIfExists } from "../data-directory/atomic-file.ts";
import type { Bundle } from "./bundle-plan.ts";
import { securityFiles } from "./security-files.ts";

type Names = Pick<Bundle, "allowedHosts" | "removedAllowedHosts">;

/** Throws for a name that cannot be removed. Repeating a change is harmless, so an interrupted one can be completed. */
export function changeNames(known: Names, added: readonly string[], toRemove: readonly string[]): Names {
  const { allowedHosts, removedAllowedHosts = [] } = known;
  const removed = toRemove.map((text) => readHostName(text) ?? text);
  for (const name of removed) {
    if (added.includes(name)) throw new Error(`${name} is both added and removed; pass only one of the options.`);
    if (!allowedHosts.includes(name) && !removedAllowedHosts.includes(name))
      throw new Error(
        `Cannot remove ${name}, which was never added with --allowed-host. The bundle has: ` +
          `${allowedHosts.join(", ") || "none"}.`,
      );
  }
  const gone = [...new Set([...removedAllowedHosts, ...removed])].filter((name) => !added.includes(name));
  return {
    allowedHosts: [...new Set([...allowedHosts, ...added])].filter((name) => !gone.includes(name)),
    ...((gone.length > 0 || known.removedAllowedHosts) && { removedAllowedHosts: gone }),
  };
}

/** The content of a host's `allowed-hosts.json`. A host always accepts its own name. */
export function changesFor({ allowedHosts, removedAllowedHosts = [] }: Names, host: string): AllowedHostChanges {
  return { allowed: allowedHosts, removed: removedAllowedHosts.filter((name) => name !== host) };
}

/** The names as a host's directory has them. `configured`: those in its settings, which may be outdated. */
export function namesOfHost(dir: string, configured: readonly string[]): Names {
  const changes = parseAllowedHostChanges(readIfExists(securityFiles(dir).allowedHosts) ?? "");
  const known = { allowedHosts: configured, removedAllowedHosts: changes?.removed ?? [] };
  return changeNames(known, changes?.allowed ?? [], []);
}

export function namesInstructions({ allowedHosts }: Names, out: string, operatorDir: string): string {
  return [
    `Renewed the certificates in ${out}. Besides its own name, each host now has: ${allowedHosts.join(", ") || "none"}.`,
    "Copy each host's security directory to it; running processes apply it within seconds.",
    `Then run \`${commandFor("status", operatorDir)}\`, which lists the hosts that still lack a name.\n`,
  ].join("\n");
}
