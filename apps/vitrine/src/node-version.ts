/**
 * The command and each library call this before they load their code. An older Node would otherwise fail with an
 * unrelated syntax error, or much later, at the first API that it lacks.
 */
import manifest from "../../../package.json" with { type: "json" };

export function requireSupportedNode(): void {
  const required = manifest.engines.node.replace(">=", "");
  if (Number.parseInt(process.versions.node) >= Number(required)) return;
  throw new Error(
    `Vitrine needs Node ${required} or newer, but ${process.execPath} is Node ${process.versions.node}. ` +
      "Install a newer one from https://nodejs.org.",
  );
}
