/**
 * Imported first: an older Node would fail later with an unrelated error, or crash while loading SQLite. zstd is the
 * newest feature that the library needs.
 */
if (process.versions["zstd"] === undefined)
  throw new Error(`vitrine/streams needs Node 22.15+ or 24+; this is Node ${process.versions.node}`);
