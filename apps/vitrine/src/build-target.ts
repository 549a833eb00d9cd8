import manifest from "../../../package.json" with { type: "json" };

/** The oldest Node that loads the package. The bundler rewrites newer syntax, such as `await using`. */
export const BUILD_TARGET = manifest.engines.node.replace(">=", "node");
