/** Collects the licenses of the bundled packages, which must be distributed with them. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string;
}

/**
 * Returns the notices of all packages that contain one of the files, sorted by name. Packages with an identical
 * license text share one notice. Throws if a package has no license.
 */
export function thirdPartyNotices(files: readonly string[]): string {
  const homes = new Set(files.map(packageOf).filter((home) => home !== null));
  const packagesByText = new Map<string, Set<string>>();
  for (const home of homes) {
    const { name, version, license } = readManifest(home);
    const file = readdirSync(home).find((entry) => /^(licen[cs]e|copying)/i.test(entry));
    if (license === undefined && file === undefined) throw new Error(`${name} in ${home} has no license.`);
    const text = file === undefined ? "" : `\n${readFileSync(join(home, file), "utf8").trim()}\n`;
    const packages = packagesByText.get(text) ?? new Set();
    packagesByText.set(text, packages.add(`${name} ${version} (${license ?? "see below"})`));
  }
  const sorted = Array.from(
    packagesByText,
    ([text, packages]) => `${[...packages].toSorted().join("\n")}\n${text}`,
  ).toSorted();
  return `Vitrine's built files contain these packages.\n\n${sorted.join(`\n${"-".repeat(80)}\n\n`)}`;
}

/** The directory of the installed package that contains the file; null for Vitrine's own files. */
function packageOf(file: string): string | null {
  if (!/[\\/]node_modules[\\/]/.test(file)) return null;
  for (let dir = dirname(file); basename(dir) !== "node_modules"; dir = dirname(dir))
    if (existsSync(join(dir, "package.json")) && readManifest(dir).name !== undefined) return dir;
  return null;
}

const readManifest = (dir: string) => JSON.parse(readFileSync(join(dir, "package.json"), "utf8")) as Manifest;
