/** Turns options as they were written into the option messages of a descriptor. */
import { create, type DescMessage, fromBinary, type Message } from "@bufbuild/protobuf";
import {
  EnumOptionsSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  FieldOptions_OptionTargetType as Target,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileOptionsSchema,
  MessageOptionsSchema,
  MethodOptionsSchema,
  OneofOptionsSchema,
  ServiceOptionsSchema,
  type UninterpretedOption,
  UninterpretedOptionSchema,
} from "@bufbuild/protobuf/wkt";
import { allScopes, scopeOf } from "../descriptors.ts";
import { quote } from "../source/literals.ts";
import { type Option, optionName, valueCursor } from "../source/option-reader.ts";
import { bytesOf, ProtoError, type Report } from "../source/tokens.ts";
import { type Field, Fields, isRepeated, NESTING_MAX } from "../values/fields.ts";
import { encodeFields } from "../values/wire.ts";
import { type OptionNames, OptionValueReader } from "./option-value.ts";
import { parentOf } from "./symbols.ts";

export type Options = Message & { uninterpretedOption: UninterpretedOption[] };

/** Valid in earlier versions of protoc, which clients still use. */
const REMOVED = "php_generic_services";

/** A descriptor that can have options. */
interface OptionSite {
  readonly owner: Message & { options?: Options | undefined };
  readonly type: DescMessage;
  readonly target: Target;
  /** Where the names of its options are resolved. */
  readonly scope: string;
}

export function* optionSites(file: FileDescriptorProto): Iterable<OptionSite> {
  function* sites(owners: readonly OptionSite["owner"][], type: DescMessage, target: Target, scope: string) {
    for (const owner of owners) yield { owner, type, target, scope };
  }
  const root = scopeOf(file);
  yield* sites([file], FileOptionsSchema, Target.TARGET_TYPE_FILE, root);
  for (const [name, scope] of allScopes(file)) {
    yield* sites(scope.extension, FieldOptionsSchema, Target.TARGET_TYPE_FIELD, name);
    yield* sites(scope.enumType, EnumOptionsSchema, Target.TARGET_TYPE_ENUM, name);
    for (const { value } of scope.enumType)
      yield* sites(value, EnumValueOptionsSchema, Target.TARGET_TYPE_ENUM_ENTRY, name);
    if (!("field" in scope)) continue;
    const outer = parentOf(name);
    yield* sites([scope], MessageOptionsSchema, Target.TARGET_TYPE_MESSAGE, outer);
    yield* sites(scope.extensionRange, ExtensionRangeOptionsSchema, Target.TARGET_TYPE_EXTENSION_RANGE, outer);
    yield* sites(scope.field, FieldOptionsSchema, Target.TARGET_TYPE_FIELD, name);
    yield* sites(scope.oneofDecl, OneofOptionsSchema, Target.TARGET_TYPE_ONEOF, name);
  }
  yield* sites(file.service, ServiceOptionsSchema, Target.TARGET_TYPE_SERVICE, root);
  for (const { name, method } of file.service)
    yield* sites(method, MethodOptionsSchema, Target.TARGET_TYPE_METHOD, `${root}.${name}`);
}

/**
 * Sets the options of the site. An invalid one is reported and retained as an uninterpreted option. A custom option
 * whose definition is not imported is only retained (SR53).
 */
export function interpretOptions(site: OptionSite, written: readonly Option[], names: OptionNames, report: Report) {
  const fields = new Fields(site.type);
  const invalid: UninterpretedOption[] = [];
  for (const option of written)
    try {
      const { isExtension, namePart } = option.name[0]!;
      const isUndefined = isExtension ? names.extension(site.scope, namePart) === undefined : namePart === REMOVED;
      if (isUndefined) invalid.push(uninterpreted(option));
      else setOption(fields, option, site.scope, names);
    } catch (error) {
      if (!(error instanceof ProtoError)) throw error;
      report(error.message.replace(": ", `: option ${optionName(option)}: `));
      invalid.push(uninterpreted(option));
    }
  checkTargets(fields, site.target, (violation) => report(`line ${written[0]!.line}: ${violation}`));
  const options = fromBinary(site.type, encodeFields(fields)) as Options;
  options.uninterpretedOption = invalid;
  site.owner.options = options;
}

function setOption(root: Fields, option: Option, scope: string, names: OptionNames): void {
  const cursor = valueCursor(option);
  if (option.name.length > NESTING_MAX) throw cursor.error(`the name has more than ${NESTING_MAX} parts`);
  const path: Field[] = [];
  for (const { namePart, isExtension } of option.name) {
    const parent = path.at(-1);
    const type = parent === undefined ? root.type : parent.message;
    if (type === undefined || (parent !== undefined && isRepeated(parent)))
      throw cursor.error(`${parent!.name} is not a singular message`);
    const field = isExtension ? names.extension(scope, namePart) : type.fields.find(({ name }) => name === namePart);
    if (field === undefined || field.name === "uninterpreted_option")
      throw cursor.error(`${namePart} is unknown${isExtension ? "; import the file that defines it" : ""}`);
    if (field.kind === "extension" && field.extendee.typeName !== type.typeName)
      throw cursor.error(`${namePart} extends ${field.extendee.typeName}, not ${type.typeName}`);
    path.push(field);
  }
  const last = path.pop()!;
  const entry = new OptionValueReader(cursor, names).entry(last);
  let into = root;
  for (const field of path) {
    if (!into.entries.has(field)) into.add(field, { item: new Fields(field.message!) });
    into = into.get(field) as Fields;
  }
  if (!isRepeated(last) && into.entries.has(last)) throw cursor.error("it is already set");
  into.add(last, entry);
}

/** Where each feature may be set besides the file. The library's descriptors omit this. */
const FEATURE_TARGETS: ReadonlyMap<string, readonly Target[]> = new Map([
  ["field_presence", [Target.TARGET_TYPE_FIELD]],
  ["enum_type", [Target.TARGET_TYPE_ENUM]],
  ["repeated_field_encoding", [Target.TARGET_TYPE_FIELD]],
  ["utf8_validation", [Target.TARGET_TYPE_FIELD]],
  ["message_encoding", [Target.TARGET_TYPE_FIELD]],
  ["json_format", [Target.TARGET_TYPE_MESSAGE, Target.TARGET_TYPE_ENUM]],
  ["default_symbol_visibility", []],
]);

function checkTargets(fields: Fields, target: Target, report: Report): void {
  for (const [field, entries] of fields.entries) {
    const ofFeature = fields.type.typeName === "google.protobuf.FeatureSet" && FEATURE_TARGETS.get(field.name);
    const allowed = ofFeature ? [Target.TARGET_TYPE_FILE, ...ofFeature] : (field.proto.options?.targets ?? []);
    if (allowed.length > 0 && !allowed.includes(target))
      report(`option ${field.name} is not allowed on ${Target[target]}`);
    for (const { item } of entries) if (item instanceof Fields) checkTargets(item, target, report);
  }
}

function uninterpreted({ name, value }: Option): UninterpretedOption {
  const option = create(UninterpretedOptionSchema, { name: [...name] });
  const text = value.map((token) => token.value).join("");
  if (value[0]!.kind === "string") option.stringValue = bytesOf(text);
  else if (!text.startsWith("{")) option.identifierValue = text;
  else
    option.aggregateValue = value
      .slice(1, -1)
      .map((token) => (token.kind === "string" ? quote(bytesOf(token.value)) : token.value))
      .join(" ");
  return option;
}
