/** Prints a descriptor as a .proto file that compiles to the same descriptor. */
import type { DescMessage } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  EnumOptionsSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  type FieldDescriptorProto,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileOptionsSchema,
  MessageOptionsSchema,
  MethodOptionsSchema,
  OneofOptionsSchema,
  type ServiceDescriptorProto,
  ServiceOptionsSchema,
  SymbolVisibility,
} from "@bufbuild/protobuf/wkt";
import type { CompiledFile } from "../compile/compile.ts";
import type { Options } from "../compile/options.ts";
import { parentOf } from "../compile/symbols.ts";
import {
  camelCase,
  FIELD_MAX,
  hasDefault,
  INT32_MAX,
  isMapEntry,
  oneofOf,
  SCALAR_NAMES,
  SCALARS,
  scopeOf,
} from "../descriptors.ts";
import { quote } from "../source/literals.ts";
import { EDITIONS } from "../source/parse.ts";
import { printOptions } from "./print-options.ts";

type Lines = readonly string[];
type Context = Pick<CompiledFile, "types" | "symbols">;

/** A type name cannot start with one of these. */
const KEYWORDS: ReadonlySet<string> = new Set([
  ...SCALARS.keys(),
  ..."message enum oneof option optional required repeated reserved extend extensions group stream".split(" "),
]);

/** A field, oneof or extend block, and how many maps and groups, each with a message type, it declares. */
interface Statement {
  readonly lines: Lines;
  readonly messages: number;
}

/** A file or message while it is printed. */
interface Scope {
  readonly name: string;
  /** Map entries and groups, by full name: they are printed with their field. */
  readonly inline: ReadonlyMap<string, DescriptorProto>;
}

/** `spellsEntries`: maps are printed as repeated entry messages, as Confluent's Java serializer sends them (SR55). */
export function printProto(file: FileDescriptorProto, context: Context, spellsEntries = false): string {
  return new Printer(file, context, spellsEntries).file();
}

class Printer {
  readonly #file: FileDescriptorProto;
  readonly #context: Context;
  readonly #spellsEntries: boolean;

  constructor(file: FileDescriptorProto, context: Context, spellsEntries: boolean) {
    this.#file = file;
    this.#context = context;
    this.#spellsEntries = spellsEntries;
  }

  file(): string {
    const file = this.#file;
    const scope = scopeOf(file);
    const edition = [...EDITIONS].find(([, known]) => known === file.edition)?.[0];
    const modifier = (at: number) =>
      file.publicDependency.includes(at) ? "public " : file.weakDependency.includes(at) ? "weak " : "";
    const blocks = [
      [edition === undefined ? `syntax = ${quote(file.syntax || "proto2")};` : `edition = "${edition}";`],
      file.package === "" ? [] : [`package ${file.package};`],
      [
        ...file.dependency.map((name, at) => `import ${modifier(at)}${quote(name)};`),
        ...file.optionDependency.map((name) => `import option ${quote(name)};`),
      ],
      this.#optionLines(FileOptionsSchema, file.options, scope),
      ...this.#declarations(file, scope),
      ...file.service.map((service) => this.#service(service, scope)),
    ];
    return `${blocks
      .filter((lines) => lines.length > 0)
      .map((lines) => lines.join("\n"))
      .join("\n\n")}\n`;
  }

  /** Interleaves fields and messages so that each message keeps its position among map entries and groups. */
  #declarations(parent: FileDescriptorProto | DescriptorProto, name: string): readonly Lines[] {
    const [messages, fields] = "field" in parent ? [parent.nestedType, parent.field] : [parent.messageType, []];
    const groupsOf = (list: readonly FieldDescriptorProto[]) =>
      new Set(list.filter(({ type }) => type === Type.GROUP).map(({ typeName }) => typeName));
    const [ofFields, ofExtensions] = [groupsOf(fields), groupsOf(parent.extension)];
    const used = new Set(fields.map(({ typeName }) => typeName));
    const named = messages.map((message) => [`${name}.${message.name}`, message] as const);
    for (const [full, message] of named)
      if (isMapEntry(message) && used.has(full) && !this.#spellsEntries) ofFields.add(full);
    const scope = { name, inline: new Map(named.filter(([full]) => ofFields.has(full) || ofExtensions.has(full))) };
    const blocks: Lines[] = [];
    const printFields = emitter("field" in parent ? this.#fields(parent, scope) : [], blocks);
    const printExtensions = emitter(this.#extensions(parent.extension, scope), blocks);
    let fieldMessagesLeft = ofFields.size;
    for (const [full, message] of named)
      if (ofFields.has(full)) {
        printFields(1);
        fieldMessagesLeft--;
      } else if (ofExtensions.has(full)) printExtensions(1);
      else {
        if (fieldMessagesLeft === 0) printFields(Infinity);
        blocks.push(braces(`${visibilityOf(message)}message ${message.name}`, this.#body(message, name)));
      }
    printFields(Infinity);
    for (const type of parent.enumType) blocks.push(this.#enum(type, name));
    printExtensions(Infinity);
    return blocks;
  }

  #body(message: DescriptorProto, outer: string): Lines {
    const max = message.options?.messageSetWireFormat === true ? INT32_MAX - 1 : FIELD_MAX;
    const reserved = message.reservedRange.map(({ start, end }) => printRange(start, end - 1, max));
    return [
      ...this.#optionLines(MessageOptionsSchema, message.options, outer),
      ...(reserved.length === 0 ? [] : [`reserved ${reserved.join(", ")};`]),
      ...this.#reservedNames(message.reservedName),
      ...message.extensionRange.map(({ start, end, options }) => {
        const more = brackets(this.#options(ExtensionRangeOptionsSchema, options, outer));
        return `extensions ${printRange(start, end - 1, max)}${more};`;
      }),
      ...this.#declarations(message, `${outer}.${message.name}`).flat(),
    ];
  }

  #fields(message: DescriptorProto, scope: Scope): readonly Statement[] {
    return Array.from(
      Map.groupBy(message.field, (field) => oneofOf(field) ?? field),
      ([key, fields]) => {
        const statement = this.#statement(fields, scope);
        if (typeof key !== "number") return statement;
        const { name, options } = message.oneofDecl[key]!;
        const body = [...this.#optionLines(OneofOptionsSchema, options, scope.name), ...statement.lines];
        return { ...statement, lines: braces(`oneof ${name}`, body) };
      },
    );
  }

  #extensions(extensions: readonly FieldDescriptorProto[], scope: Scope): readonly Statement[] {
    const runs: FieldDescriptorProto[][] = [];
    for (const field of extensions) {
      const last = runs.at(-1);
      // A group starts a block, so that a message can be placed before it.
      if (last?.[0]!.extendee === field.extendee && field.type !== Type.GROUP) last.push(field);
      else runs.push([field]);
    }
    return runs.map((fields) => {
      const { lines, messages } = this.#statement(fields, scope);
      return { lines: braces(`extend ${this.#shortName(fields[0]!.extendee, scope.name, "any")}`, lines), messages };
    });
  }

  #statement(fields: readonly FieldDescriptorProto[], scope: Scope): Statement {
    return {
      lines: fields.flatMap((field) => this.#field(field, scope)),
      messages: fields.filter((field) => inlineType(field, scope) !== undefined).length,
    };
  }

  #field(field: FieldDescriptorProto, scope: Scope): Lines {
    const hasJsonName = Object.hasOwn(field, "jsonName") && field.jsonName !== camelCase(field.name);
    const rest = `= ${field.number}${brackets([
      ...(hasJsonName ? [`json_name = ${quote(field.jsonName)}`] : []),
      ...(hasDefault(field) ? [`default = ${printDefault(field)}`] : []),
      ...this.#options(FieldOptionsSchema, field.options, scope.name),
    ])}`;
    const inline = inlineType(field, scope);
    if (inline === undefined) return [`${this.#label(field)}${this.#type(field, scope.name)} ${field.name} ${rest};`];
    if (field.type === Type.GROUP)
      return braces(`${this.#label(field)}group ${inline.name} ${rest}`, this.#body(inline, scope.name));
    const members = inline.field.toSorted((a, b) => a.number - b.number);
    return [`map<${members.map((member) => this.#type(member, field.typeName)).join(", ")}> ${field.name} ${rest};`];
  }

  #label(field: FieldDescriptorProto): string {
    if (oneofOf(field) !== null) return "";
    if (field.label === Label.REPEATED) return "repeated ";
    if (field.label === Label.REQUIRED) return "required ";
    const isProto2 = this.#file.syntax === "" || this.#file.syntax === "proto2";
    return field.proto3Optional || isProto2 ? "optional " : "";
  }

  #type({ type, typeName }: FieldDescriptorProto, scope: string): string {
    return typeName === "" ? (SCALAR_NAMES.get(type) ?? "bytes") : this.#shortName(typeName, scope, "type");
  }

  /** The shortest name that resolves to the symbol in this scope. Symbols of other packages keep their package. */
  #shortName(full: string, scope: string, wanted: "type" | "any"): string {
    const own = `${scopeOf(this.#file)}.`;
    const parts = full.startsWith(own) ? full.slice(own.length).split(".") : [];
    const names = [...parts.map((_part, at) => parts.slice(-at - 1).join(".")), full.slice(1)];
    const resolves = (name: string) =>
      !KEYWORDS.has(name.split(".", 1)[0]!) && this.#context.symbols.resolve(scope, name, wanted) === full;
    return names.find(resolves) ?? full;
  }

  #enum(type: EnumDescriptorProto, scope: string): Lines {
    return braces(`${visibilityOf(type)}enum ${type.name}`, [
      ...this.#optionLines(EnumOptionsSchema, type.options, scope),
      ...type.reservedRange.map(({ start, end }) => `reserved ${printRange(start, end, INT32_MAX)};`),
      ...this.#reservedNames(type.reservedName),
      ...type.value.map(
        ({ name, number, options }) =>
          `${name} = ${number}${brackets(this.#options(EnumValueOptionsSchema, options, scope))};`,
      ),
    ]);
  }

  #reservedNames(names: readonly string[]): Lines {
    const isBare = (name: string) => this.#file.syntax === "editions" && /^[A-Za-z_]\w*$/.test(name);
    return names.length === 0
      ? []
      : [`reserved ${names.map((name) => (isBare(name) ? name : quote(name))).join(", ")};`];
  }

  #service(service: ServiceDescriptorProto, outer: string): Lines {
    const scope = `${outer}.${service.name}`;
    const side = (isStream: boolean, type: string) =>
      `${isStream ? "stream " : ""}${this.#shortName(type, scope, "any")}`;
    const methods = service.method.flatMap((method) => {
      const input = side(method.clientStreaming, method.inputType);
      const head = `rpc ${method.name} (${input}) returns (${side(method.serverStreaming, method.outputType)})`;
      const options = this.#optionLines(MethodOptionsSchema, method.options, scope);
      return options.length === 0 ? [`${head};`] : braces(head, options);
    });
    const options = this.#optionLines(ServiceOptionsSchema, service.options, parentOf(scope));
    return braces(`service ${service.name}`, [...options, ...methods]);
  }

  #options(type: DescMessage, options: Options | undefined, scope: string): Lines {
    if (options === undefined) return [];
    const { types, symbols } = this.#context;
    // Confluent's Java clients look options up by their full name.
    const nameOf = (full: string, at = scope) =>
      symbols.resolve(at, full.slice(1), "any") === full ? full.slice(1) : this.#shortName(full, at, "any");
    return printOptions(type, options, types, nameOf);
  }

  #optionLines(type: DescMessage, options: Options | undefined, scope: string): Lines {
    return this.#options(type, options, scope).map((option) => `option ${option};`);
  }
}

/** The returned function prints statements until they have declared so many more messages. */
function emitter(statements: readonly Statement[], blocks: Lines[]): (messages: number) => void {
  let at = 0;
  let owed = 0;
  return (messages) => {
    for (owed += messages; owed > 0 && at < statements.length; at++) {
      blocks.push(statements[at]!.lines);
      owed -= statements[at]!.messages;
    }
  };
}

/** Other fields may use the type of a group as an ordinary message. */
function inlineType({ type, typeName }: FieldDescriptorProto, scope: Scope): DescriptorProto | undefined {
  const message = scope.inline.get(typeName);
  return message !== undefined && (type === Type.GROUP || isMapEntry(message)) ? message : undefined;
}

function printDefault({ type, defaultValue }: FieldDescriptorProto): string {
  // Descriptors hold bytes already escaped.
  return type === Type.BYTES ? `"${defaultValue}"` : type === Type.STRING ? quote(defaultValue) : defaultValue;
}

function visibilityOf({ visibility }: DescriptorProto | EnumDescriptorProto): string {
  return visibility === SymbolVisibility.VISIBILITY_EXPORT ? "export " : visibility ? "local " : "";
}

function printRange(start: number, last: number, max: number): string {
  return start === last ? String(start) : `${start} to ${last === max ? "max" : last}`;
}

function brackets(options: Lines): string {
  return options.length === 0 ? "" : ` [${options.join(", ")}]`;
}

function braces(head: string, body: Lines): Lines {
  return [`${head} {`, ...body.map((line) => `  ${line}`), "}"];
}
