import { execFileSync } from "node:child_process";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { checksOf, filesChangedSince } from "./check.ts";

test("a check of what changed has every edited, renamed and new file, and no other", () => {
  const cwd = mkdtempSync(join(tmpdir(), "vitrine-check-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
  const git = (...args: string[]) => execFileSync("git", [...identity, ...args], { cwd, stdio: "pipe" });
  const write = (name: string, text = name) => writeFileSync(join(cwd, name), text);
  git("init");
  for (const name of ["same.ts", "edited.ts", "deleted.ts", "old.ts", "committed.ts"]) write(name);
  write(".gitignore", "ignored.ts");
  git("add", ".");
  git("commit", "-m", "first");
  write("committed.ts", "second");
  git("commit", "-am", "second");
  write("edited.ts", "edited");
  write("ignored.ts");
  write("new note.md");
  rmSync(join(cwd, "deleted.ts"));
  renameSync(join(cwd, "old.ts"), join(cwd, "renamed.tsx"));

  const changed = filesChangedSince("HEAD", cwd);
  expect(changed).toEqual(["edited.ts", "new note.md", "renamed.tsx"]);
  expect(filesChangedSince("HEAD~1", cwd)).toEqual(["committed.ts", ...changed]);
  const filesOf = (check: string) =>
    checksOf(changed)
      .find(([name]) => name === check)![2]
      .filter((arg) => arg[0] !== "-");
  expect(filesOf("lint")).toEqual(["edited.ts", "renamed.tsx"]);
  expect(filesOf("format")).toEqual(changed);
});
