/** The rules that protoc checks for features, and the naming style of edition 2024. */
import { type DescFile, isFieldSet } from "@bufbuild/protobuf";
import { reflect } from "@bufbuild/protobuf/reflect";
import {
  type DescriptorProto,
  Edition,
  type EnumDescriptorProto,
  type FeatureSet,
  FeatureSet_EnforceNamingStyle as Style,
  FeatureSet_FieldPresence as Presence,
  FeatureSet_VisibilityFeature_DefaultSymbolVisibility as DefaultVisibility,
  FeatureSetSchema,
  type FieldDescriptorProto,
  FileOptionsSchema,
  SymbolVisibility,
} from "@bufbuild/protobuf/wkt";
import { allMessages, FIELD_MAX, isMapEntry } from "../descriptors.ts";
import type { Report } from "../source/tokens.ts";
import { optionSites } from "./options.ts";

/** Features from this field number on came with edition 2024; those above the last are not in any supported edition. */
const FIRST_OF_2024 = 7;
const LAST_OF_2024 = 8;

export function validateEditions({ proto, edition }: DescFile, report: Report): void {
  for (const { owner } of optionSites(proto)) {
    const { features } = (owner.options ?? {}) as { readonly features?: FeatureSet };
    if (features === undefined) continue;
    if (edition < Edition.EDITION_2023) report("features are allowed only in editions");
    const view = reflect(FeatureSetSchema, features);
    for (const field of view.fields.filter((one) => view.isSet(one))) {
      if (view.get(field) === 0) report(`features.${field.name} must be set to a known value`);
      if (field.number > LAST_OF_2024 || (field.number >= FIRST_OF_2024 && edition < Edition.EDITION_2024))
        report(`features.${field.name} needs a later edition`);
    }
  }
  const { options } = proto;
  if (edition < Edition.EDITION_2023) return;
  if (options?.features?.fieldPresence === Presence.LEGACY_REQUIRED)
    report("LEGACY_REQUIRED cannot be the default presence of a file");
  if (options?.javaStringCheckUtf8 === true)
    report("editions use features.(pb.java).utf8_validation instead of java_string_check_utf8");
  if (edition < Edition.EDITION_2024) return;
  if (options !== undefined && isFieldSet(options, FileOptionsSchema.field.javaMultipleFiles))
    report("edition 2024 uses features.(pb.java).nest_in_file_class instead of java_multiple_files");
  if (options?.features?.defaultSymbolVisibility === DefaultVisibility.STRICT) checkStrictVisibility(proto, report);
  new NamingStyle(report).file(proto);
}

function checkStrictVisibility(file: DescFile["proto"], report: Report): void {
  for (const [name, message] of allMessages(file)) {
    // A top-level message that reserves every number is only a namespace for its enums.
    const isNamespace =
      file.messageType.includes(message) &&
      message.visibility !== SymbolVisibility.VISIBILITY_EXPORT &&
      message.reservedRange.some(({ start, end }) => start === 1 && end > FIELD_MAX);
    for (const nested of [...message.nestedType, ...(isNamespace ? [] : message.enumType)])
      if (nested.visibility === SymbolVisibility.VISIBILITY_EXPORT)
        report(`${name.slice(1)}.${nested.name}: a nested type cannot be exported when the visibility is STRICT`);
  }
}

const TITLE_CASE = ["TitleCase", /^[A-Z][A-Za-z\d]*$/] as const;
const LOWER_CASE = ["lower_snake_case", /^[a-z](?:[a-z\d]|_[a-z])*$/] as const;
const UPPER_CASE = ["UPPER_SNAKE_CASE", /^[A-Z](?:[A-Z\d]|_[A-Z])*$/] as const;
const PACKAGE_CASE = ["lower_snake_case", /^(?:[a-z](?:[a-z\d.]|_[a-z])*)?$/] as const;

interface Named {
  readonly name: string;
  readonly options?: { readonly features?: FeatureSet | undefined } | undefined;
}

class NamingStyle {
  readonly #report: Report;

  constructor(report: Report) {
    this.#report = report;
  }

  file(file: DescFile["proto"]): void {
    const isOn = this.#check({ name: file.package, options: file.options }, PACKAGE_CASE, true);
    this.#scope(file.messageType, file.enumType, file.extension, isOn);
    for (const service of file.service) {
      const isOnInside = this.#check(service, TITLE_CASE, isOn);
      for (const method of service.method) this.#check(method, TITLE_CASE, isOnInside);
    }
  }

  #scope(messages: DescriptorProto[], enums: EnumDescriptorProto[], fields: FieldDescriptorProto[], isOn: boolean) {
    for (const field of fields) this.#check(field, LOWER_CASE, isOn);
    for (const type of enums) {
      const isOnInside = this.#check(type, TITLE_CASE, isOn);
      for (const value of type.value) this.#check(value, UPPER_CASE, isOnInside);
    }
    for (const message of messages.filter((one) => !isMapEntry(one))) {
      const isOnInside = this.#check(message, TITLE_CASE, isOn);
      for (const oneof of message.oneofDecl) this.#check(oneof, LOWER_CASE, isOnInside);
      this.#scope(message.nestedType, message.enumType, [...message.field, ...message.extension], isOnInside);
    }
  }

  /** Returns whether the style is enforced for this element, which its children inherit. */
  #check({ name, options }: Named, [style, pattern]: readonly [string, RegExp], isInherited: boolean): boolean {
    const own = options?.features?.enforceNamingStyle;
    const isOn = own ? own !== Style.STYLE_LEGACY : isInherited;
    if (isOn && !pattern.test(name))
      this.#report(`${name} must be ${style}, unless features.enforce_naming_style is STYLE_LEGACY`);
    return isOn;
  }
}
