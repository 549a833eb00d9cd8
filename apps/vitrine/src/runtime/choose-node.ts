/** Decides which Node runs the cluster. Free of I/O. Every file in this folder must load on Node 20. */

/**
 * The first releases with every API that the cluster uses; the latest is the HTTP server's `shouldUpgradeCallback`.
 * Before 22.14, loading SQLite crashes the process. `@types/node` and `lib` in tsconfig.json must not be newer.
 */
export const OLDEST_NODES = ["22.21.0", "24.9.0"] as const;

export type NodeChoice =
  | { readonly kind: "current" }
  | { readonly kind: "path"; readonly path: string }
  | { readonly kind: "download" }
  | { readonly kind: "off" };

export function isSupportedNode(version: string): boolean {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return OLDEST_NODES.some((oldest) => {
    const [oldestMajor = 0, oldestMinor = 0] = oldest.split(".").map(Number);
    return major === oldestMajor ? minor >= oldestMinor : major > oldestMajor && oldest === OLDEST_NODES.at(-1);
  });
}

/** Whether the cluster works, if not with every HTTP client. zlib has zstd since Node 22.15 and 23.8. */
export function canRunCluster(version: string): boolean {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major > 23 || (major === 23 && minor >= 8) || (major === 22 && minor >= 15);
}

/** `setting` is the value of `VITRINE_NODE`. It applies only when the current Node is too old. */
export function chooseNode(version: string, setting: string | undefined): NodeChoice {
  if (isSupportedNode(version)) return { kind: "current" };
  if (setting === undefined || setting === "") return { kind: "download" };
  return /^(off|false|no|0)$/i.test(setting) ? { kind: "off" } : { kind: "path", path: setting };
}

/** The per-platform package that the npm package `node` installs, and the executable in it. */
export function nodePackageFor(platform: string, arch: string): { readonly name: string; readonly executable: string } {
  if (platform === "win32") return { name: `node-win-${arch === "ia32" ? "x86" : arch}`, executable: "bin/node.exe" };
  const prefix = platform === "darwin" && arch === "arm64" ? "node-bin" : "node";
  return { name: `${prefix}-${platform}-${arch}`, executable: "bin/node" };
}
