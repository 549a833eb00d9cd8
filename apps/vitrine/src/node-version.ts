/**
 * The command and each library call this before they load their code. An older Node would otherwise fail with an
 * unrelated syntax error, or much later, at the first API that it lacks.
 */
import manifest from "../../../package.json" with { type: "json" };

export function requireSupportedNode(): void {
  const required = manifest.engines.node.replace(">=", "");
  const fix = "Install one from https://nodejs.org, or use Vitrine's archive, which includes Node.";
  if (Number.parseInt(process.versions.node) < Number(required))
    throw new Error(
      `Vitrine needs Node ${required} or newer, but ${process.execPath} is Node ${process.versions.node}. ${fix}`,
    );
  // Node can be compiled without it. Valid dates would then count as invalid, and be skipped or become NULL.
  if (typeof Temporal === "undefined")
    throw new Error(`Vitrine needs a Node with the Temporal API, but ${process.execPath} lacks it. ${fix}`);
}
