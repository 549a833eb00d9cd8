/** The build that a checkout makes of itself, once for each state of its sources. Running clusters keep theirs while a newer one is made. */
import { createHash } from "node:crypto";
import { existsSync, globSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./root.ts";

const BUILDS = join(ROOT, "apps/vitrine/.cache");
/** Enough that a cluster started before some changes can still restart its brokers. */
const KEPT_MAX = 10;
const SOURCES = [
  "packages/*/src/**/*.{ts,sql}",
  "apps/{broker,cluster,vitrine}/src/**/*.ts",
  "{package.json,pnpm-lock.yaml}",
];

/** The directory of the build of these sources, made now where it is missing (a second or two). Rejects when it cannot be made. */
export async function checkoutBuild(): Promise<string> {
  const dir = join(BUILDS, sourcesKey());
  if (existsSync(dir)) return dir;
  mkdirSync(BUILDS, { recursive: true });
  forgetOldest();
  const draft = mkdtempSync(join(BUILDS, "draft-"));
  try {
    const { build } = await import("./build.ts");
    await build(draft, ROOT);
    // In place when whole: whoever builds at the same time gets one or the other.
    if (!existsSync(dir)) renameSync(draft, dir);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return dir;
}

/** Names, sizes and times, as make does: reading two thousand files would cost each start more. */
function sourcesKey(): string {
  const hash = createHash("sha256").update(process.version);
  for (const file of globSync(SOURCES, { cwd: ROOT }).toSorted()) {
    const { size, mtimeMs } = statSync(join(ROOT, file));
    hash.update(`${file} ${size} ${mtimeMs}\n`);
  }
  return hash.digest("hex").slice(0, 16);
}

function forgetOldest(): void {
  const builds = readdirSync(BUILDS)
    .map((name) => join(BUILDS, name))
    .toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  for (const dir of builds.slice(KEPT_MAX - 1)) rmSync(dir, { recursive: true, force: true });
}
