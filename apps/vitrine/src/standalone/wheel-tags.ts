/** The version and the platform in a wheel's name, from which pip decides whether it can be installed. */

export const STANDALONE_PLATFORMS = ["linux-x64", "linux-arm64", "darwin-x64", "darwin-arm64"];

const PRERELEASES = { dev: ".dev", alpha: "a", beta: "b", rc: "rc" };

/** Python's spelling of an npm version: `0.4.0-dev` is `0.4.0.dev0`, and `1.0.0-rc.2` is `1.0.0rc2`. */
export function pythonVersion(version: string): string {
  const [, release, kind, number = "0"] = /^(\d+\.\d+\.\d+)(?:-(dev|alpha|beta|rc)(?:\.(\d+))?)?$/.exec(version) ?? [];
  if (release === undefined)
    throw new Error(`The version ${version} is not valid for a wheel; use a suffix such as -dev, -beta.1 or -rc.1.`);
  return kind === undefined ? release : `${release}${PRERELEASES[kind as keyof typeof PRERELEASES]}${number}`;
}

/** On Linux, the tag names the newest glibc whose symbols any of the binaries needs. */
export function platformTag(platform: string, arch: string, binaries: readonly Buffer[]): string {
  // Node 26 needs macOS 13.5, and pip only knows major versions.
  if (platform === "darwin") return `macosx_14_0_${arch === "x64" ? "x86_64" : arch}`;
  const minors = binaries.flatMap((binary) =>
    Array.from(binary.toString("latin1").matchAll(/\bGLIBC_2\.(\d+)/g), ([, minor]) => Number(minor)),
  );
  if (minors.length === 0) throw new Error("The binaries do not use glibc; build the wheel on a Linux that does.");
  return `manylinux_2_${Math.max(...minors)}_${arch === "x64" ? "x86_64" : "aarch64"}`;
}
