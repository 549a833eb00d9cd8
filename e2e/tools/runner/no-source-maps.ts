import { setSourceMapsSupport } from "node:module";

// Type stripping preserves positions, so this would only parse and retain the source maps of all dependencies.
setSourceMapsSupport(false);
