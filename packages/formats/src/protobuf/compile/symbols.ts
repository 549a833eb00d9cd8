/** The names that files declare, and Protobuf's rules for resolving a name in a scope. */
import {
  Edition,
  FeatureSet_VisibilityFeature_DefaultSymbolVisibility as DefaultVisibility,
  type FileDescriptorProto,
  SymbolVisibility,
} from "@bufbuild/protobuf/wkt";
import { allScopes, scopeOf } from "../descriptors.ts";
import type { Report } from "../source/tokens.ts";

type SymbolKind = "package" | "message" | "enum" | "service" | "extension" | "member";

/** By full name, which starts with a dot. */
export type SymbolTable = ReadonlyMap<string, SymbolKind>;

export function symbolsOf(file: FileDescriptorProto, report: Report): SymbolTable {
  const table = new Map<string, SymbolKind>();
  const add = (scope: string, declared: readonly { readonly name: string }[], kind: SymbolKind) => {
    for (const { name } of declared) {
      const full = `${scope}.${name}`;
      if (table.has(full)) report(`${full.slice(1)} is defined more than once`);
      if (!isType(table.get(full))) table.set(full, kind);
    }
  };
  const root = scopeOf(file);
  for (let name = root; name !== ""; name = parentOf(name)) table.set(name, "package");
  for (const [name, scope] of allScopes(file)) {
    add(name, "field" in scope ? scope.nestedType : scope.messageType, "message");
    add(name, scope.enumType, "enum");
    // Enum values are siblings of their enum, as in C++.
    for (const { value } of scope.enumType) add(name, value, "member");
    add(name, scope.extension, "extension");
    if ("field" in scope) add(name, [...scope.field, ...scope.oneofDecl], "member");
  }
  add(root, file.service, "service");
  for (const { name, method } of file.service) add(`${root}.${name}`, method, "member");
  return table;
}

/** The messages and enums that other files may not use (edition 2024). */
export function localTypesOf(file: FileDescriptorProto): readonly string[] {
  if (file.edition < Edition.EDITION_2024) return [];
  const standard = file.options?.features?.defaultSymbolVisibility || DefaultVisibility.EXPORT_TOP_LEVEL;
  return allScopes(file).flatMap(([name, scope]) => {
    const isExported =
      standard === DefaultVisibility.EXPORT_ALL || (standard === DefaultVisibility.EXPORT_TOP_LEVEL && scope === file);
    return [...("field" in scope ? scope.nestedType : scope.messageType), ...scope.enumType]
      .filter(({ visibility }) => (visibility ? visibility === SymbolVisibility.VISIBILITY_LOCAL : !isExported))
      .map((type) => `${name}.${type.name}`);
  });
}

export function isType(kind: SymbolKind | undefined): boolean {
  return kind === "message" || kind === "enum";
}

export function parentOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}

/** What one file can see: its own symbols, those of its imports, and those of their public imports. */
export class VisibleSymbols {
  readonly #tables: readonly SymbolTable[];

  constructor(tables: readonly SymbolTable[]) {
    this.#tables = tables;
  }

  kindOf(fullName: string): SymbolKind | undefined {
    for (const table of this.#tables) if (table.has(fullName)) return table.get(fullName);
    return undefined;
  }

  /** The innermost scope that has the first part of `name` decides, even if it lacks the rest. */
  resolve(scope: string, name: string, wanted: "type" | "any"): string | null {
    const existing = (full: string) => (this.kindOf(full) === undefined ? null : full);
    if (name.startsWith(".")) return existing(name);
    const first = name.split(".", 1)[0]!;
    for (let at = scope; at !== ""; at = parentOf(at)) {
      const kind = this.kindOf(`${at}.${first}`);
      if (kind === undefined) continue;
      const decides = first === name ? wanted === "any" || isType(kind) : kind !== "member" && kind !== "extension";
      if (decides) return existing(`${at}.${name}`);
    }
    return existing(`.${name}`);
  }

  /** The innermost type with the whole name, which stored schemas may rely on (SR53). */
  resolveLeniently(scope: string, name: string): string | null {
    for (let at = scope; ; at = parentOf(at)) {
      if (isType(this.kindOf(`${at}.${name}`))) return `${at}.${name}`;
      if (at === "") return null;
    }
  }
}
