/** Parses a .proto file into a descriptor whose type names and options are not resolved yet. */
import { create, type Message } from "@bufbuild/protobuf";
import {
  Edition,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  MethodDescriptorProtoSchema,
  MethodOptionsSchema,
  type ServiceDescriptorProto,
  ServiceDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { SCALARS } from "../descriptors.ts";
import { MessageReader } from "./message-reader.ts";
import type { Option } from "./option-reader.ts";
import { type Report, tokensOf } from "./tokens.ts";

export interface SourceFile {
  readonly proto: FileDescriptorProto;
  /** By the descriptor that they belong to. */
  readonly options: ReadonlyMap<Message, readonly Option[]>;
}

export const EDITIONS: ReadonlyMap<string, Edition> = new Map([
  ["2023", Edition.EDITION_2023],
  ["2024", Edition.EDITION_2024],
]);

/** Throws a ProtoError. */
export function parseProto(text: string, name: string, report: Report): SourceFile {
  const reader = new FileReader(tokensOf(text, report), report);
  return { proto: reader.file(name), options: reader.options };
}

class FileReader extends MessageReader {
  file(name: string): FileDescriptorProto {
    const file = create(FileDescriptorProtoSchema, { name });
    const scope = { messages: file.messageType, enums: file.enumType, extensions: file.extension };
    this.#syntax(file);
    while (this.next.kind !== "end") {
      if (this.take(";") || this.declaration(scope)) continue;
      if (this.take("import")) this.#import(file);
      else if (this.take("package")) {
        if (file.package !== "") this.report("the file has more than one package statement");
        file.package = this.dotted();
        if (file.package.length > 511 || file.package.split(".").length > 101)
          this.report("a package name is limited to 511 characters and 101 parts");
        this.expect(";");
      } else if (this.take("option")) this.addOptions(file, [this.optionStatement()]);
      else if (this.take("service")) file.service.push(this.#service());
      else throw this.unexpected("a top-level statement such as message");
    }
    return file;
  }

  #syntax(file: FileDescriptorProto): void {
    if (!this.is("syntax") && !this.is("edition")) return;
    const keyword = this.word();
    this.expect("=");
    const value = this.string();
    if (keyword === "edition") {
      const edition = EDITIONS.get(value);
      if (edition === undefined) throw this.error(`edition must be ${[...EDITIONS.keys()].join(" or ")}, not ${value}`);
      file.syntax = "editions";
      file.edition = edition;
      this.edition = edition;
    } else if (value === "proto3") {
      file.syntax = value;
      this.edition = Edition.EDITION_PROTO3;
    } else if (value !== "proto2") throw this.error(`syntax must be proto2 or proto3, not ${value}`);
    this.expect(";");
  }

  #import(file: FileDescriptorProto): void {
    const is2024 = this.edition >= Edition.EDITION_2024;
    if (is2024 && this.take("option")) file.optionDependency.push(this.string());
    else {
      if (file.optionDependency.length > 0) this.report("option imports must come after all other imports");
      if (this.take("public")) file.publicDependency.push(file.dependency.length);
      else if (this.take("weak")) {
        if (is2024) this.report("weak imports are not allowed from edition 2024 on");
        file.weakDependency.push(file.dependency.length);
      }
      file.dependency.push(this.string());
    }
    this.expect(";");
  }

  #service(): ServiceDescriptorProto {
    const service = create(ServiceDescriptorProtoSchema, { name: this.word() });
    this.block(service, () => {
      this.expect("rpc");
      const method = create(MethodDescriptorProtoSchema, { name: this.word() });
      method.inputType = this.#methodType(() => (method.clientStreaming = true));
      this.expect("returns");
      method.outputType = this.#methodType(() => (method.serverStreaming = true));
      if (this.is("{")) {
        method.options = create(MethodOptionsSchema);
        this.block(method, () => this.expect("option"));
      } else this.expect(";");
      service.method.push(method);
    });
    return service;
  }

  #methodType(onStream: () => void): string {
    this.expect("(");
    if (!this.is(")", 1) && this.take("stream")) onStream();
    else if (this.is("stream")) this.report("stream is a keyword here");
    if (SCALARS.has(this.next.value)) this.report(`expected a message type, found ${this.next.value}`);
    const name = this.typeName();
    this.expect(")");
    return name;
  }
}
