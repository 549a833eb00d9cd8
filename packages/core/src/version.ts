import manifest from "../../../package.json" with { type: "json" };

/** The release version. The root `package.json` is the only file that defines it. */
export const VERSION: string = manifest.version;
