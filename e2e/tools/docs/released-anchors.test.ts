/** Links to the manual of a release keep working. CONTRIBUTING.md shows how to keep the anchor of a former heading. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { anchorsOf, DOCS_DIR, releasedAnchors } from "./released-anchors.ts";

const anchors = globSync("**/*.md", { cwd: DOCS_DIR }).flatMap((page) =>
  anchorsOf(page.replaceAll("\\", "/"), readFileSync(join(DOCS_DIR, page), "utf8")),
);

test("every anchor of a released manual is still on its page", () => {
  const released = releasedAnchors();
  expect(released).toContain("start/concepts.md#cursors");
  expect(released.filter((anchor) => !anchors.includes(anchor))).toEqual([]);
});

test("no page has an anchor twice", () => {
  expect(anchors.filter((anchor, at) => anchors.indexOf(anchor) !== at)).toEqual([]);
});
