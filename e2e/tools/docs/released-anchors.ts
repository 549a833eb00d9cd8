/** Adds a release's anchors to `released-anchors.txt`: `node e2e/tools/docs/released-anchors.ts COMMIT`. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { renderMarkdown } from "../../../packages/http-api/src/docs/markdown.ts";
import { ROOT } from "../run-command.ts";

const LIST_FILE = join(import.meta.dirname, "released-anchors.txt");

export const DOCS_DIR = join(ROOT, "apps/docs");

/** Links such as `start/concepts.md#cursors`, relative to the manual's directory. */
export function releasedAnchors(): string[] {
  return readFileSync(LIST_FILE, "utf8").split("\n").filter(Boolean);
}

/** The link targets of a page as it is served: its headings, and the anchors of its former headings. */
export function anchorsOf(page: string, markdown: string): string[] {
  return Array.from(renderMarkdown(markdown).html.matchAll(/<(?:h\d|a) id="([^"]+)"/g), ([, id]) => `${page}#${id}`);
}

function anchorsAt(commit: string): string[] {
  const git = (...args: string[]) => execFileSync("git", ["-C", DOCS_DIR, ...args], { encoding: "utf8" });
  return git("ls-tree", "-r", "--name-only", commit)
    .split("\n")
    .filter((page) => page.endsWith(".md"))
    .flatMap((page) => anchorsOf(page, git("show", `${commit}:./${page}`)));
}

if (import.meta.main) {
  const anchors = new Set([...releasedAnchors(), ...process.argv.slice(2).flatMap(anchorsAt)]);
  writeFileSync(LIST_FILE, `${[...anchors].toSorted().join("\n")}\n`);
}
