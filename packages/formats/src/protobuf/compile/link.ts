/** Replaces the type names in a file with full names. */
import { FieldDescriptorProto_Type as Type, type FileDescriptorProto } from "@bufbuild/protobuf/wkt";
import { allScopes, scopeOf } from "../descriptors.ts";
import { ProtoError, type Report } from "../source/tokens.ts";
import { isType, type VisibleSymbols } from "./symbols.ts";

/** `hidden`: types that imported files do not export. Throws a ProtoError for an unknown name. */
export function link(
  file: FileDescriptorProto,
  symbols: VisibleSymbols,
  hidden: ReadonlySet<string>,
  report: Report,
): void {
  const find = (scope: string, user: string, name: string, wanted: "type" | "any"): string => {
    const where = `${scope}.${user}`.slice(1);
    let found = symbols.resolve(scope, name, wanted);
    if (found === null || !isType(symbols.kindOf(found))) {
      found = symbols.resolveLeniently(scope, name);
      if (found === null)
        throw new ProtoError(`${where}: unknown type ${name}; import the file that defines it and add a reference`);
      report(`${where}: a name in an inner scope hides ${name}; write ${found}`);
    }
    if (hidden.has(found)) report(`${where}: ${name} is local to its file; declare it with "export"`);
    if (wanted === "any" && symbols.kindOf(found) !== "message")
      throw new ProtoError(`${where}: ${name} is not a message`);
    return found;
  };
  for (const [scope, declared] of allScopes(file))
    for (const field of [...("field" in declared ? declared.field : []), ...declared.extension]) {
      if (field.extendee !== "") field.extendee = find(scope, field.name, field.extendee, "any");
      if (field.typeName === "") continue;
      field.typeName = find(scope, field.name, field.typeName, "type");
      if (field.type !== Type.GROUP) field.type = symbols.kindOf(field.typeName) === "enum" ? Type.ENUM : Type.MESSAGE;
    }
  for (const service of file.service)
    for (const method of service.method) {
      const scope = `${scopeOf(file)}.${service.name}`;
      method.inputType = find(scope, method.name, method.inputType, "any");
      method.outputType = find(scope, method.name, method.outputType, "any");
    }
}
