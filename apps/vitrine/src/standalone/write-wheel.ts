/** Writes the wheel directly, so that the build needs no Python. A wheel is a zip file with a folder of metadata. */
import { hash } from "node:crypto";
import { createWriteStream, globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { ZipFile } from "yazl";
import manifest from "../../../../package.json" with { type: "json" };
import { ROOT } from "../root.ts";
import { platformTag, pythonVersion } from "./wheel-tags.ts";

const SOURCES = join(ROOT, "apps/vitrine/python");
const LICENSES = ["**/LICENSE", "dist/THIRD-PARTY-NOTICES.txt", "dist/console/third-party.md"];
const ENTRY_POINTS = ["[console_scripts]", "vitrine = vitrine.__main__:main", "[pytest11]", "vitrine = pytest_vitrine"];
const REGULAR_FILE_MODE = 0o100644;

const filesIn = (cwd: string, patterns: string[]) =>
  globSync(patterns, { cwd })
    .filter((name) => statSync(join(cwd, name)).isFile())
    .toSorted();
const lines = (...texts: string[]) => Buffer.from(`${texts.join("\n")}\n`);

/** `home` is the unpacked archive. Resolves with the wheel's path. */
export async function writeWheel(home: string, outDir: string): Promise<string> {
  const read = (name: string) => readFileSync(join(home, name));
  const version = pythonVersion(manifest.version);
  const binaries = filesIn(home, ["runtime/node", "**/*.node"]).map(read);
  const tag = `py3-none-${platformTag(process.platform, process.arch, binaries)}`;
  const info = `vitrine-${version}.dist-info`;
  const licenses = filesIn(home, LICENSES);

  const zip = new ZipFile();
  const record: string[] = [];
  const add = (name: string, content: Buffer, mode = REGULAR_FILE_MODE) => {
    zip.addBuffer(content, name, { mode });
    record.push(`${name},sha256=${hash("sha256", content, "base64url")},${content.length}`);
  };
  for (const name of filesIn(SOURCES, ["*.py", "vitrine/*.{py,typed}"])) add(name, readFileSync(join(SOURCES, name)));
  for (const name of filesIn(home, ["**"])) add(`vitrine/_home/${name}`, read(name), statSync(join(home, name)).mode);
  for (const name of licenses) add(`${info}/licenses/${name}`, read(name));
  add(`${info}/METADATA`, metadata(version, licenses));
  add(`${info}/WHEEL`, lines("Wheel-Version: 1.0", "Generator: vitrine", "Root-Is-Purelib: false", `Tag: ${tag}`));
  add(`${info}/entry_points.txt`, lines(...ENTRY_POINTS));
  add(`${info}/RECORD`, lines(...record, `${info}/RECORD,,`));
  zip.end();

  const wheel = join(outDir, `vitrine-${version}-${tag}.whl`);
  await pipeline(zip.outputStream, createWriteStream(wheel));
  return wheel;
}

function metadata(version: string, licenses: readonly string[]): Buffer {
  return lines(
    "Metadata-Version: 2.4",
    "Name: vitrine",
    `Version: ${version}`,
    `Summary: ${manifest.description}`,
    `Keywords: ${manifest.keywords.join(",")}`,
    `License: ${manifest.license}; Node and the bundled packages have their own licenses`,
    ...licenses.map((name) => `License-File: ${name}`),
    "Classifier: Framework :: Pytest",
    "Classifier: Typing :: Typed",
    "Requires-Python: >=3.15",
    "Description-Content-Type: text/markdown",
    "",
    readFileSync(join(SOURCES, "README.md"), "utf8"),
  );
}
