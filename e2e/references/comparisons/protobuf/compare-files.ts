/** Compares the registry's and protoc's results for the same .proto files. */
import { isDeepStrictEqual } from "node:util";
import { toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { type ParsedSchema, parseSchemaText } from "@vitrine/formats/codecs";
import { descriptorOf, firstOfSet, jsonConverter, unordered } from "./descriptors.ts";
import { runPython } from "./python.ts";
import { IMPORTS } from "./written-files.ts";

type Compiled = { readonly descriptors: string } | { readonly error: string };

interface Mismatch {
  readonly file: string;
  readonly what: string;
  readonly ours?: unknown;
  readonly protoc?: unknown;
}

/** protoc reads options last, so it found nothing else wrong before. */
const UNDEFINED_OPTION = /Option "\([^)]*\)" (?:unknown|is resolved to)/;

const REFERENCES = Object.entries(IMPORTS).map(([name, text]) => ({ name, text }));

/** The schema, or why registering it fails. */
function parse(text: string): ParsedSchema | string {
  const schema = parseSchemaText("PROTOBUF", text, REFERENCES);
  return typeof schema === "string" ? schema : (schema.violation ?? schema);
}

export async function compareFiles(
  python: string,
  files: readonly string[],
): Promise<{ readonly accepted: number; readonly mismatches: readonly Mismatch[] }> {
  const protoc = (texts: readonly string[]) =>
    runPython<readonly Compiled[]>(python, "protoc.py", { imports: IMPORTS, files: texts });
  const compiled = await protoc([...Object.values(IMPORTS), ...files]);
  const imports = REFERENCES.map(({ name }, at) =>
    Object.assign(firstOfSet((compiled[at] as { descriptors: string }).descriptors), { name }),
  );
  const mismatches: Mismatch[] = [];
  const accepted = files.flatMap((file, at) => {
    const [ours, theirs] = [parse(file), compiled[imports.length + at]!];
    if (typeof ours !== "string" && "descriptors" in theirs)
      return [{ file, schema: ours, expected: firstOfSet(theirs.descriptors) }];
    const isOption = "error" in theirs && UNDEFINED_OPTION.test(theirs.error.trim().split("\n").at(-1)!);
    if (typeof ours !== "string")
      mismatches.push({ file, what: isOption ? "undefined option" : "accepted", protoc: theirs });
    else if ("descriptors" in theirs) mismatches.push({ file, what: "rejected", ours });
    return [];
  });
  const printed = await protoc(accepted.flatMap(({ schema }) => [schema.text, schema.normalized()]));
  for (const [at, { file, schema, expected }] of accepted.entries()) {
    const check = (what: string, ours: unknown, theirs: unknown) => {
      if (!isDeepStrictEqual(ours, theirs)) mismatches.push({ file, what, ours, protoc: theirs });
    };
    const json = jsonConverter([...imports, expected]);
    const recompiled = (result: Compiled, order = (same: typeof expected) => same) =>
      "error" in result ? result : json(order(firstOfSet(result.descriptors)));
    const again = (text: string, print: (parsed: ParsedSchema) => string) => {
      const parsed = parse(text);
      return typeof parsed === "string" ? parsed : print(parsed);
    };
    const sent = Buffer.from(toBinary(FileDescriptorProtoSchema, expected)).toString("base64");
    check("descriptor", json(descriptorOf(schema.formatted("serialized")!)), json(expected));
    check("stored text", recompiled(printed[2 * at]!), json(expected));
    check("normalized text", recompiled(printed[2 * at + 1]!, unordered), json(unordered(expected)));
    check(
      "sent as a descriptor",
      again(sent, ({ text }) => text),
      schema.text,
    );
    check(
      "normalized twice",
      again(schema.normalized(), (parsed) => parsed.normalized()),
      schema.normalized(),
    );
  }
  return { accepted: accepted.length, mismatches };
}
