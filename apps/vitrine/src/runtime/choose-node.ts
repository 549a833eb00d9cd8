/** Decides which Node runs the cluster. Free of I/O. Every file in this folder must load on Node 20. */

export const NODE_MAJOR_MIN = 22;

export type NodeChoice =
  | { readonly kind: "current" }
  | { readonly kind: "path"; readonly path: string }
  | { readonly kind: "download" }
  | { readonly kind: "off" };

export const isSupportedNode = (version: string): boolean => Number.parseInt(version, 10) >= NODE_MAJOR_MIN;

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
