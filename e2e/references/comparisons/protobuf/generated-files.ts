/**
 * Seeded .proto files. Most choices are valid for the file's syntax, a few are not, and some files are then mutated.
 */
import { type Random, randomBelow, seededRandom } from "@vitrine/core";

const words = (text: string) => text.split(" ");
const SCALARS = words(
  "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 bool string bytes",
);
const STRINGS = ['""', '"a"', "'it\\'s'", '"é\\n\\t\\\\"', '"a" "b"', '"\\001\\x7f"', '"\\u20ac"', '"// }"'];
const INTEGERS = words("0 1 017 0xFF 2147483647");
const FLOATS = words("0 -0.0 1.5 -2 .5 5. 1e10 1E-7 0.1 3.4028235e38 1e39 123456789.125 1e308 5e-324 inf -inf nan");
const ODD_VALUES = words(
  "-0 -1 +1 2147483648 4294967296 18446744073709551616 0x 1f True t Infinity -nan LOW 0x10 {} [1] ''",
);
const TOKENS = words(
  '; , . = { } [ ] ( ) < > - : 0 1 max to option optional repeated required message enum oneof map group stream reserved public M1 f1 int32 "a" true',
);
const FEATURES: Readonly<Record<"file" | "field" | "enum" | "message", readonly string[]>> = {
  file: words(
    "field_presence=IMPLICIT enum_type=CLOSED repeated_field_encoding=EXPANDED utf8_validation=NONE message_encoding=DELIMITED json_format=LEGACY_BEST_EFFORT",
  ),
  field: words(
    "field_presence=IMPLICIT field_presence=EXPLICIT field_presence=LEGACY_REQUIRED repeated_field_encoding=EXPANDED repeated_field_encoding=PACKED utf8_validation=NONE message_encoding=DELIMITED message_encoding=LENGTH_PREFIXED",
  ),
  enum: words("enum_type=CLOSED enum_type=OPEN json_format=ALLOW enum_type=ENUM_TYPE_UNKNOWN"),
  message: words("json_format=LEGACY_BEST_EFFORT json_format=ALLOW field_presence=IMPLICIT"),
};
const BUILT_IN: ReadonlyMap<string, readonly string[]> = new Map([
  ["file", ['java_package = "a.b"', "optimize_for = CODE_SIZE", "cc_enable_arenas = false", 'go_package = "x;y"']],
  [
    "field",
    words('deprecated=true deprecated=false packed=true packed=false lazy=true jstype=JS_STRING json_name="n"'),
  ],
  ["method", ["idempotency_level = IDEMPOTENT", "deprecated = true"]],
  ["oneof", []],
  ["extensionrange", ["verification = UNVERIFIED"]],
]);

export function generatedFiles(seed: number, count: number): readonly string[] {
  const random = seededRandom(seed);
  return Array.from({ length: count }, () => new FileGenerator(random).text());
}

class FileGenerator {
  readonly #random: Random;
  readonly #syntax: string;
  readonly #package: string;
  readonly #hasOptions: boolean;
  readonly #messages = ["lib.Money", ".lib.Money.Unit", "lib.sub.Line"];
  readonly #enums = [["lib.Open", "OPEN_ZERO"]];
  #names = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#syntax = this.#pick(["proto2", "proto2", "proto3", "proto3", "2023", "2024"]);
    this.#package = this.#pick(["", "shop", "shop.orders", "lib", "lib.sub.deep"]);
    this.#hasOptions = this.#chance(50);
  }

  text(): string {
    const scope = this.#package === "" ? "" : `.${this.#package}`;
    const imports = this.#pick([["public"], ["base", "line"], ["line", "base"], ["base", "public"]]);
    const text = [
      `${this.#syntax.startsWith("proto") ? "syntax" : "edition"} = "${this.#syntax}";`,
      this.#package === "" ? "" : `package ${this.#package};`,
      ...[...imports, "old", ...(this.#hasOptions ? ["options"] : [])].map(
        (name) => `import ${this.#chance(10) ? "public " : ""}"${name}.proto";`,
      ),
      this.#optionLines("file"),
      ...this.#some(1, 3, () => (this.#chance(70) ? this.#message(scope, 0) : this.#enum(scope))),
      this.#chance(20) ? this.#extend(scope) : "",
      this.#chance(20) ? this.#service() : "",
    ].join("\n");
    const tokens: string[] = text.match(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\d.]+[eE]-\d+|[\w.]+|\S/g)!;
    if (this.#chance(30)) {
      const at = randomBelow(this.#random, tokens.length);
      const replacement = this.#pick([[], [this.#pick(TOKENS)], [this.#pick(tokens)]]);
      tokens.splice(at, replacement.length === 0 || this.#chance(70) ? 1 : 0, ...replacement);
    }
    return tokens.map((token) => token + (this.#chance(3) ? this.#pick(["/* ; */", "// }\n", "\r\n"]) : " ")).join("");
  }

  #message(scope: string, depth: number): string {
    // Names repeat across scopes, so that inner ones hide outer ones.
    const name = depth > 0 && this.#chance(10) ? this.#pick(["M1", "M2"]) : this.#name("M");
    this.#messages.push(`${scope}.${name}`);
    return `message ${name} { ${this.#body(`${scope}.${name}`, depth)} }`;
  }

  #body(scope: string, depth: number): string {
    const members = this.#some(0, 5 - depth, () => {
      const choice = randomBelow(this.#random, 20);
      if (choice < 3 && depth < 2) return this.#message(scope, depth + 1);
      if (choice === 3) return this.#enum(scope);
      if (choice === 4) return `reserved ${this.#range()}, ${this.#range()};`;
      if (choice === 5) return this.#reservedName();
      if (choice === 6 && this.#allowed(this.#syntax !== "proto3"))
        return `extensions ${this.#range()} ${this.#brackets(this.#options("extensionrange"))};`;
      if (choice === 7) return this.#extend(scope);
      if (choice < 10) {
        const fields = this.#some(1, 3, () => this.#field(scope, "", this.#number(), depth));
        return `oneof ${this.#name("o")} { ${this.#optionLines("oneof")} ${fields.join(" ")} }`;
      }
      if (choice >= 13) return this.#field(scope, this.#label(), this.#number(), depth);
      const key = this.#allowed(false) ? "bytes" : this.#pick(words("string int32 uint64 bool sfixed64"));
      const options = this.#brackets(this.#options("field"));
      return `map<${key}, ${this.#type().name}> ${this.#name("by_f")} = ${this.#number()} ${options};`;
    });
    return `${this.#optionLines("message")} ${members.join(" ")}`;
  }

  #label(): string {
    if (this.#allowed(false)) return this.#pick(["", "optional", "required"]);
    if (this.#syntax === "proto2") return this.#pick(["optional", "optional", "required", "repeated"]);
    return this.#pick(["", "repeated", this.#syntax === "proto3" ? "optional" : ""]);
  }

  #field(scope: string, label: string, number: number, depth: number): string {
    if (depth < 2 && this.#chance(10) && this.#allowed(this.#syntax === "proto2")) {
      const name = this.#name("G");
      return `${label} group ${name} = ${number} { ${this.#body(`${scope}.${name}`, depth + 1)} }`;
    }
    const type = this.#type();
    const options = [...this.#options("field")];
    if (this.#chance(30) && this.#allowed(this.#syntax !== "proto3" && label !== "repeated" && type.value !== null))
      options.push(`default = ${type.value ?? "A"}`);
    return `${label} ${type.name} ${this.#name(this.#pick(["f", "a_b"]))} = ${number} ${this.#brackets(options)};`;
  }

  #type(): { readonly name: string; readonly value: string | null } {
    if (this.#chance(30)) return { name: this.#reference(this.#pick(this.#messages)), value: null };
    if (this.#chance(25)) {
      const isClosed = this.#chance(20) && this.#allowed(this.#syntax !== "proto3");
      const [name, value] = isClosed ? ["old.Closed", "TWO"] : this.#pick(this.#enums);
      return { name: this.#reference(name!), value: value! };
    }
    const name = this.#pick(SCALARS);
    return { name, value: this.#scalar(name) };
  }

  /** A full name, or some suffix of it that may or may not resolve. */
  #reference(full: string): string {
    if (!full.startsWith(".") || this.#chance(40)) return full;
    const parts = full.slice(1).split(".");
    return parts.slice(this.#chance(60) ? 0 : randomBelow(this.#random, parts.length)).join(".");
  }

  #scalar(type: string): string {
    if (this.#chance(3)) return this.#pick(ODD_VALUES);
    if (type === "bool") return this.#pick(["true", "false"]);
    if (type === "string") return this.#pick(STRINGS);
    if (type === "bytes") return this.#pick([...STRINGS, '"\\377\\0\\xfe"']);
    if (type === "float" || type === "double") return this.#pick(FLOATS);
    const isSigned = /^s|^int/.test(type);
    const extreme = type.endsWith("64")
      ? [isSigned ? "-9223372036854775808" : "18446744073709551615"]
      : [isSigned ? "-2147483648" : "4294967295"];
    return this.#pick([...INTEGERS, ...extreme]);
  }

  #enum(scope: string): string {
    const name = this.#name("E");
    const first = this.#name("V");
    this.#enums.push([`${scope}.${name}`, first]);
    const value = (label: string, number: number) =>
      `${label} = ${number} ${this.#brackets(this.#options("enumvalue"))};`;
    const start = this.#chance(30) && this.#allowed(this.#syntax === "proto2") ? 7 : 0;
    return [
      `enum ${name} { ${this.#optionLines("enum")} ${value(first, start)}`,
      ...this.#some(0, 3, () => value(this.#name("V"), this.#number() * this.#pick([1, -1]))),
      this.#chance(10) ? `option allow_alias = true; ${value(this.#name("V"), start)}` : "",
      this.#chance(15) ? `reserved ${this.#range()}; ${this.#reservedName()}` : "",
      "}",
    ].join(" ");
  }

  #extend(scope: string): string {
    if (!this.#allowed(this.#syntax !== "proto3")) return "";
    const label = () => this.#label().replace("required", this.#allowed(false) ? "required" : "optional");
    return `extend old.Base { ${this.#some(1, 2, () => this.#field(scope, label(), 99 + this.#number(), 1)).join(" ")} }`;
  }

  #service(): string {
    const side = () => `(${this.#pick(["", "stream "])}${this.#reference(this.#pick(this.#messages))})`;
    const methods = this.#some(0, 2, () => {
      const end = this.#chance(50) ? ";" : `{ ${this.#optionLines("method")} }`;
      return `rpc ${this.#name("R")} ${side()} returns ${side()} ${end}`;
    });
    return `service ${this.#name("S")} { ${this.#optionLines("service")} ${methods.join(" ")} }`;
  }

  #options(kind: string): readonly string[] {
    const options: string[] = [];
    const builtIn = BUILT_IN.get(kind) ?? ["deprecated = true"];
    if (builtIn.length > 0 && this.#chance(kind === "file" ? 40 : 6)) options.push(this.#pick(builtIn));
    const features = Object.entries(FEATURES).find(([name]) => name === kind)?.[1];
    if (features && this.#chance(kind === "file" ? 50 : 12) && this.#allowed(!this.#syntax.startsWith("proto")))
      options.push(`features.${this.#pick(features)}`);
    if (!this.#hasOptions || !this.#chance(20)) return options;
    const rule = `(${this.#pick(["opt", ".opt"])}.${kind}_rule)`;
    const dotted = () => `${rule}.${this.#pick(["", "r.", "r.r."])}${this.#ruleScalar(" = ")}`;
    return options.concat(
      this.#pick([
        () => [`${rule} = { ${this.#rule(0)} }`],
        () => this.#some(1, 2, dotted),
        () => this.#some(1, 3, () => `(opt.${kind}_tag) = ${this.#scalar("string")}`),
      ])(),
    );
  }

  #ruleScalar(sign: string): string {
    const [name, type] = this.#pick(
      words("s:string y:bytes i:int32 u:uint64 f:float d:double b:bool n:sint64 p:string q:fixed32 e:"),
    ).split(":");
    const value = type === "" ? this.#pick(words("LOW HIGH MINUS MINUS -1 5")) : this.#scalar(type!);
    return `${name}${sign}${value}`;
  }

  /** The members of a message in the text format. */
  #rule(depth: number): string {
    const inner = () => (this.#chance(80) ? `{ ${this.#rule(depth + 1)} }` : `< ${this.#rule(depth + 1)} >`);
    const member = () =>
      depth > 1 || this.#chance(60)
        ? this.#ruleScalar(": ")
        : this.#pick([
            () => `${this.#pick(["r", "rs"])}${this.#pick(["", ":"])} ${inner()}`,
            () => `rs${this.#pick(["", ":"])} [${this.#some(0, 2, inner).join(", ")}]`,
            () => `n: [${this.#some(0, 3, () => this.#scalar("sint64")).join(", ")}]`,
            () => `m { key: "${this.#name("k")}" value: ${this.#scalar("int32")} }`,
            () => this.#pick(["G { x: 1 }", "g { }", "[opt.more]: 3", "[more]: 3", "need { a: 1 }", "need { b: 1 }"]),
          ])();
    return this.#some(0, 3, () => member() + this.#pick(["", ",", ";"])).join(" ");
  }

  #optionLines(kind: string): string {
    return this.#options(kind)
      .map((option) => `option ${option};`)
      .join(" ");
  }

  #brackets(options: readonly string[]): string {
    return options.length === 0 ? "" : `[${options.join(", ")}]`;
  }

  #reservedName(): string {
    const name = this.#name("f");
    return this.#syntax.startsWith("proto") === this.#allowed(false) ? `reserved ${name};` : `reserved "${name}";`;
  }

  #range(): string {
    const start = this.#number();
    return this.#pick([`${start}`, `${start} to ${start + 2}`, `${start} to ${start + 1}`, `${start + 9000} to 9999`]);
  }

  #number(): number {
    return 1 + randomBelow(this.#random, 300);
  }

  #name(prefix: string): string {
    return `${prefix}${this.#allowed(false) ? this.#names : ++this.#names}`;
  }

  /** Occasionally allows an invalid choice. */
  #allowed(isValid: boolean): boolean {
    return isValid || this.#chance(1);
  }

  #chance(percent: number): boolean {
    return randomBelow(this.#random, 100) < percent;
  }

  #pick<Choice>(choices: readonly Choice[]): Choice {
    return choices[randomBelow(this.#random, choices.length)]!;
  }

  #some(min: number, max: number, make: () => string): string[] {
    return Array.from({ length: min + randomBelow(this.#random, max - min + 1) }, make);
  }
}
