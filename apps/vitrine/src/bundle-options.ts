/** What the bundles of the programs and of the libraries have in common. */
import manifest from "../../../package.json" with { type: "json" };

/** The oldest Node that runs the package. The bundler rewrites newer syntax. */
export const BUILD_TARGET = manifest.engines.node.replace(">=", "node");

/**
 * Native modules are installed from the registry for the user's platform. The last two are optional dependencies of
 * `ws`.
 */
export const EXTERNAL = [
  /^node:(?!http2$)/, // See NEVER_CALLED in build.ts.
  "better-sqlite3",
  "snappy",
  "lz4-napi",
  "@node-rs/crc32",
  "@node-rs/xxhash",
  "bufferutil",
  "utf-8-validate",
];

/**
 * V8 keeps each file's text in memory, so local variables get short names. Line breaks and the names of functions and
 * classes stay for readable stack traces. A single character beyond Latin-1 would double a file's memory.
 */
export const COMPACT_OUTPUT = {
  comments: false,
  minify: {
    compress: false,
    mangle: { toplevel: false, keepNames: true },
    codegen: { removeWhitespace: false, asciiOnly: true },
  },
} as const;
