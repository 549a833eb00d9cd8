import manifest from "../../../package.json" with { type: "json" };

/** Only the root `package.json` defines it. Between releases, it is the next one with `-dev`. */
export const VERSION: string = manifest.version;
