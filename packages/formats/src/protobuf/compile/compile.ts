/** Compiles a schema and its references into linked descriptors, as protoc does. */
import { create, createFileRegistry, type DescFile, type FileRegistry, fromBinary, toBinary } from "@bufbuild/protobuf";
import { type FileDescriptorProto, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import type { ResolvedReference } from "../../schema.ts";
import { allMessages, isMapEntry } from "../descriptors.ts";
import { parseProto, type SourceFile } from "../source/parse.ts";
import { ProtoError, type Report } from "../source/tokens.ts";
import { COMMON, WELL_KNOWN } from "./built-in-files.ts";
import { link } from "./link.ts";
import type { OptionNames } from "./option-value.ts";
import { interpretOptions, optionSites } from "./options.ts";
import { localTypesOf, type SymbolTable, symbolsOf, VisibleSymbols } from "./symbols.ts";

export interface CompiledFile {
  readonly file: DescFile;
  /** The types of the file and of everything that it imports, directly or not. */
  readonly types: FileRegistry;
  readonly symbols: VisibleSymbols;
  /** The text has `option map_entry = true`. */
  readonly spellsEntries: boolean;
}

interface LinkedFile {
  readonly proto: FileDescriptorProto;
  readonly table: SymbolTable;
  readonly builtIn?: DescFile;
}

/** The name in served descriptors; a schema has no file name of its own. */
const OWN_NAME = "schema.proto";

const CONFLUENT_META = "confluent/meta.proto";

const ignore: Report = () => {};
const NO_EXTENSIONS: OptionNames = { extension: () => undefined, message: () => undefined };

// The library caches a message's reader and writer before it has added their fields. If a time limit interrupted that,
// they would drop fields for the life of the process. This builds them for all descriptor types, without a timer.
fromBinary(FileDescriptorProtoSchema, toBinary(FileDescriptorProtoSchema, create(FileDescriptorProtoSchema)));

/** No .proto file is a single word. */
export function isDescriptor(text: string): boolean {
  return /^[A-Za-z0-9+/\s]+={0,2}\s*$/.test(text);
}

/** Throws if the file is unusable. Violations in references are not reported, because those are already registered. */
export function compile(text: string, references: readonly ResolvedReference[], report: Report): CompiledFile {
  const imports = new Imports(references);
  let name = OWN_NAME;
  while (references.some((reference) => reference.name === name)) name = `_${name}`;
  const source = readSource(text, name, report);
  const { symbols, table } = imports.link(source, report);
  for (const [symbol, kind] of table)
    for (const other of imports.files.values())
      if (other.table !== table && other.table.has(symbol) && (kind !== "package" || other.table.get(symbol) !== kind))
        report(`${symbol.slice(1)} is already defined in ${other.proto.name}`);
  const types = imports.registry();
  const names: OptionNames = {
    extension: (scope, written) => types.getExtension(symbols.resolve(scope, written, "any")?.slice(1) ?? ""),
    message: (fullName) => (symbols.kindOf(`.${fullName}`) === "message" ? types.getMessage(fullName) : undefined),
  };
  interpretAll(source, names, report);
  const spellsEntries = [...allMessages(source.proto)].some(([, one]) => isMapEntry(one) && source.options.has(one));
  return { file: types.getFile(name)!, types, symbols, spellsEntries };
}

function readSource(text: string, name: string, report: Report): SourceFile {
  if (!isDescriptor(text)) return parseProto(text, name, report);
  try {
    const proto = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, "base64"));
    return { proto: Object.assign(proto, { name }), options: new Map() };
  } catch {
    throw new ProtoError("the schema is neither a .proto file nor a descriptor of one in base64");
  }
}

function interpretAll({ proto, options }: SourceFile, names: OptionNames, report: Report): void {
  for (const site of optionSites(proto)) {
    const written = options.get(site.owner);
    // Without extensions, only the built-in options can succeed.
    const possible = names === NO_EXTENSIONS ? written?.filter(({ name }) => !name[0]!.isExtension) : written;
    if (possible !== undefined && possible.length > 0) interpretOptions(site, possible, names, report);
  }
}

class Imports {
  /** Each file comes after those that it imports. */
  readonly files = new Map<string, LinkedFile>();
  readonly #texts: ReadonlyMap<string, string>;
  readonly #started = new Set<string>();

  constructor(references: readonly ResolvedReference[]) {
    this.#texts = new Map(references.map(({ name, text }) => [name, text]));
  }

  link(source: SourceFile, report: Report): { readonly symbols: VisibleSymbols; readonly table: SymbolTable } {
    const { proto } = source;
    const table = symbolsOf(proto, report);
    const imported = [...proto.dependency, ...proto.optionDependency];
    if (new Set(imported).size < imported.length) report("a file is imported more than once");
    const forTypes = this.#visible(proto.dependency);
    const symbolsWith = (files: readonly LinkedFile[]) => new VisibleSymbols([table, ...files.map((one) => one.table)]);
    link(proto, symbolsWith(forTypes), new Set(forTypes.flatMap((file) => localTypesOf(file.proto))), report);
    const files = this.#visible(imported);
    const symbols = symbolsWith(this.#needsMeta(source, table) ? [...files, this.#load(CONFLUENT_META)] : files);
    // Built-in options decide how fields are encoded, so they are needed before custom ones can be read.
    interpretAll(source, NO_EXTENSIONS, ignore);
    this.files.set(proto.name, { proto, table });
    return { symbols, table };
  }

  registry(): FileRegistry {
    // The library adds the imports of a root in reverse order, and does not sort shared imports itself.
    const root = create(FileDescriptorProtoSchema, { dependency: [...this.files.keys()].toReversed() });
    return createFileRegistry(root, (name) => this.files.get(name)?.builtIn ?? this.files.get(name)?.proto);
  }

  /** Confluent's Java tools write options such as `(confluent.field_meta)` without importing them. */
  #needsMeta({ options }: SourceFile, table: SymbolTable): boolean {
    const others = [...this.files.values()].filter(({ proto }) => proto.name !== CONFLUENT_META);
    if ([table, ...others.map((file) => file.table)].some((one) => one.has(".confluent.Meta"))) return false;
    return [...options.values()].flat().some(({ name }) => /^\.?confluent\.\w+_meta$/.test(name[0]!.namePart));
  }

  #visible(names: readonly string[]): readonly LinkedFile[] {
    const files = new Set(names.map((name) => this.#load(name)));
    for (const { proto } of files)
      for (const at of proto.publicDependency) files.add(this.#load(proto.dependency[at]!));
    return [...files];
  }

  /** A reference takes precedence over a built-in file of the same name. */
  #load(name: string): LinkedFile {
    const known = this.files.get(name);
    if (known !== undefined) return known;
    if (this.#started.has(name)) throw new ProtoError(`${name} imports itself, directly or through other files`);
    this.#started.add(name);
    const text = this.#texts.get(name) ?? COMMON.get(name);
    const builtIn = WELL_KNOWN.get(name);
    if (text !== undefined) this.link(readSource(text, name, ignore), ignore);
    else if (builtIn !== undefined)
      this.files.set(name, { proto: builtIn.proto, table: symbolsOf(builtIn.proto, ignore), builtIn });
    else throw new ProtoError(`the schema imports ${name}, which is not among its references; add a reference to it`);
    return this.files.get(name)!;
  }
}
