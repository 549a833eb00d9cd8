/** Enforces the conventions for files: their names, their length, comments, cited rules and the paths in documents. */
import { readdirSync, statSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { describe, expect, test } from "vitest";
import {
  files,
  isGenerated,
  isTest,
  ROOT,
  SOURCE,
  sources,
  text,
  withoutComments,
} from "../e2e/tools/repository-files.ts";

/** Files that the documentation invents for its examples. */
const EXAMPLE_FILES = [
  "vitrine.d.ts",
  "editor.tsx",
  "health.tsx",
  "notes.tsx",
  "tickets.tsx",
  "workload.tsx",
  "backend.spec.ts",
  "secured.spec.ts",
  "name.ts",
  "orders.spec.ts",
  "orders.test.ts",
];

const commentsOf = (source: string) => (source.match(/\/\*[\s\S]*?\*\/|(?:^|\s)\/\/.*$/gm) ?? []).join("\n");
/** The rule ids at the start of test titles and assertion messages. */
const titlesOf = (source: string) =>
  (source.match(/(?<=["`])(?:[A-Z]{1,2}\d{1,2}:? )+(?=[a-zA-Z%$])|(?:[ (][A-Z]{1,2}\d+,?){2,}\)["`]/g) ?? []).join(
    "\n",
  );

describe("conventions", () => {
  test("no file is called manager, utils or helpers", () => {
    // "Package manager" is the usual term for npm and pnpm.
    expect(sources.filter((path) => /(?:(?<!package-)manager|utils?|helpers?|misc)\.tsx?$/.test(path))).toEqual([]);
  });

  // The formatter wraps code, except literals, but it never wraps a comment.
  test("comments end within 120 columns", () => {
    const isWideComment = (line: string) => line.length > 120 && /^\s*(?:\/\/|\{?\/\*|\* )|[;,{)] \/\/ /.test(line);
    const wide = sources
      .filter((path) => !isGenerated(path))
      .flatMap((path) =>
        text(path)
          .split("\n")
          .flatMap((line, index) => (isWideComment(line) ? [`${path}:${index + 1}`] : [])),
      );
    expect(wide).toEqual([]);
  });

  test("a comment that cites a rule also gives the reason", () => {
    const onlyRules = /(?:\/\/|\/\*\*?)[ (]*(?:[A-Z]{1,2}\d{1,2}[ ,.;:)]*)+(?:\*\/|$)/gm;
    const bare = sources
      .filter((path) => !isGenerated(path))
      .flatMap((path) => (text(path).match(onlyRules) ?? []).map((comment) => `${path}: ${comment}`));
    expect(bare).toEqual([]);
  });

  test("no notes to self are left", () => {
    const marks = new RegExp(
      ["TO" + "DO", "FIX" + "ME", "XX" + "X:", "HA" + "CK"].map((word) => `\\b${word}\\b`).join("|"),
    );
    expect(sources.filter((path) => path !== "packages/conventions.test.ts" && marks.test(text(path)))).toEqual([]);
  });

  test("rules are unique, their letters belong to one SPEC.md, and every rule that is cited exists", () => {
    const known = files.map((path) => relative(ROOT, path));
    const homes = new Map<string, string>();
    const rules = new Set<string>();
    const wrong: string[] = [];
    for (const path of known.filter((name) => name.endsWith("/SPEC.md")))
      for (const [, letters = "", number = ""] of text(path).matchAll(/^- \*\*([A-Z]+)(\d+)\*\*/gm)) {
        const rule = letters + number;
        if (rules.has(rule)) wrong.push(`${path} has another rule ${rule}`);
        if ((homes.get(letters) ?? path) !== path)
          wrong.push(`${rule} of ${path} has the letters of ${homes.get(letters)}`);
        homes.set(letters, path);
        rules.add(rule);
      }
    const cited = new RegExp(`(?<![\\w#./%-])(?:${[...homes.keys()].join("|")})\\d{1,2}(?!\\w)`, "g");
    for (const path of known.filter((name) => /^(?:packages|apps|e2e)\/.*\.(?:tsx?|md|txt)$/.test(name))) {
      if (isGenerated(path) || path.startsWith("apps/docs/")) continue;
      const content = text(path);
      const citations = SOURCE.test(path)
        ? [...commentsOf(content).matchAll(cited), ...titlesOf(content).matchAll(/[A-Z]{1,2}\d+/g)]
        : [...content.matchAll(cited)];
      for (const [rule] of citations) if (!rules.has(rule)) wrong.push(`${path} cites ${rule}, which no SPEC.md has`);
    }
    expect(wrong).toEqual([]);
  });

  test("every file, folder and package that a Markdown file names exists", () => {
    const known = [...readdirSync(ROOT), ...files.map((path) => relative(ROOT, path))];
    // Text names a file or folder by any trailing part of its path.
    const names = new Set(
      known.flatMap((path) => {
        const parts = path.split("/");
        return parts.flatMap((_, last) =>
          parts.slice(0, last + 1).map((_, first) => parts.slice(first, last + 1).join("/")),
        );
      }),
    );
    for (const path of known.filter((name) => basename(name) === "package.json")) {
      const { name, dependencies } = JSON.parse(text(path)) as { name?: string; dependencies?: object };
      for (const one of [name ?? "", ...Object.keys(dependencies ?? {})]) names.add(one);
    }
    const wrong = known
      .filter((path) => path.endsWith(".md"))
      .flatMap((path) => {
        const content = text(path).replaceAll(/https?:\/\/\S+/g, "");
        const imports = content.match(/^May import:?[^.:]*/gm)?.join(" ") ?? "";
        return [
          ...(content.match(/(?<![\w*./>}-])[\w./-]*\w\.tsx?\b(?!\.\w)/g) ?? []),
          ...(content.match(/(?<![\w./-])(?:packages|apps|e2e)\/[\w./-]*\w(?![\w./-]*[*{<])/g) ?? []),
          ...(content.match(/@vitrine\/[\w-]+/g) ?? []),
          // These lists name packages without their scope.
          ...(imports.match(/(?<![\w@/-])(?!third-party|well-tested)[a-z]+(?:-[a-z]+)+/g) ?? []),
        ]
          .map((name) => name.replace(/^(?:\.*\/)+/, ""))
          .filter((name) => !names.has(name) && !EXAMPLE_FILES.includes(name))
          .map((name) => `${path} names ${name}`);
      });
    expect(wrong).toEqual([]);
  });

  test("private members use #, which is enforced at run time", () => {
    const ours = sources.filter((path) => !isGenerated(path));
    expect(ours.filter((path) => /^ +(?:private|protected) (?!constructor\b)/m.test(text(path)))).toEqual([]);
  });

  test("no test runs alone by accident", () => {
    expect(
      sources.filter((path) => isTest(path) && /\b(?:test|it|describe)\.only\(/.test(withoutComments(text(path)))),
    ).toEqual([]);
  });

  test("every package has a README", () => {
    const homes = ["packages", "apps"].flatMap((top) =>
      readdirSync(join(ROOT, top))
        .filter((name) => statSync(join(ROOT, top, name)).isDirectory())
        .map((name) => `${top}/${name}`),
    );
    const known = new Set(files.map((path) => relative(ROOT, path)));
    expect(homes.filter((home) => home !== "apps/docs" && !known.has(`${home}/README.md`))).toEqual([]);
  });
});
