/** The files that every compared file may import, and fixed cases for rules that random generation rarely reaches. */

const OPTION_KINDS = "File Message Field Oneof Enum EnumValue Service Method ExtensionRange".split(" ");

/** Imports come first. */
export const IMPORTS: Readonly<Record<string, string>> = {
  "base.proto": `syntax = "proto3"; package lib; message Money { int64 cents = 1; message Unit {} } enum Open { OPEN_ZERO = 0; }`,
  "line.proto": `syntax = "proto3"; package lib.sub; import "base.proto"; message Line { Money price = 1; }`,
  "public.proto": `syntax = "proto3"; import public "base.proto"; import public "line.proto";`,
  "old.proto": `syntax = "proto2"; package old; enum Closed { ONE = 1; TWO = 2; } message Base { extensions 100 to max; }`,
  "lite.proto": `syntax = "proto2"; package lite; option optimize_for = LITE_RUNTIME; message Lite {}`,
  "new.proto": `edition = "2024"; package new; message Top { message Hidden {} export message Shown {} } local message Own {}`,
  "options.proto": `syntax = "proto2"; package opt;
    import "google/protobuf/descriptor.proto"; import "google/protobuf/any.proto";
    enum Level { LOW = 0; HIGH = 1; MINUS = -1; }
    message Rule {
      optional string s = 1; optional bytes y = 2; optional int32 i = 3; optional uint64 u = 4; optional float f = 5;
      optional double d = 6; optional bool b = 7; optional Level e = 8; optional Rule r = 9; repeated sint64 n = 10;
      repeated Rule rs = 11; map<string, int32> m = 12; oneof pick { string p = 13; fixed32 q = 14; }
      optional group G = 15 { optional int32 x = 1; } optional google.protobuf.Any any = 16; optional Need need = 17;
      extensions 100 to 200;
    }
    message Need { required int32 a = 1; optional int32 b = 2; }
    extend Rule { optional int32 more = 100; }
    ${OPTION_KINDS.map(
      (kind) => `extend google.protobuf.${kind}Options {
        optional Rule ${kind.toLowerCase()}_rule = 50001; repeated string ${kind.toLowerCase()}_tag = 50002; }`,
    ).join("\n")}
    extend google.protobuf.FieldOptions { optional Rule aimed = 50003 [targets = TARGET_TYPE_FILE]; }`,
};

const lines = (head: string, text: string) =>
  text
    .trim()
    .split("\n")
    .map((line) => `${head} ${line.trim()}`);
const nested = (depth: number) => `${"message A {".repeat(depth)}${"}".repeat(depth)}`;

const IN_EVERY_SYNTAX = String.raw`
  message M { repeated int32 a = 010; repeated int32 b = 0x10; }
  message M { repeated int32 a = 09; }
  message M { repeated int32 a = 1.0; }
  message M { repeated int32 a = 19000; }
  message M { repeated int32 a = 536870911; } message N { repeated int32 a = 536870912; }
  message M { repeated int32 foo_bar = 1; repeated int32 fooBar = 2; }
  message M { repeated int32 a = 1 [json_name = "b"]; repeated int32 b = 2; }
  message M { repeated int32 a = 1 [json_name = "x"]; repeated int32 b = 2 [json_name = "x"]; }
  message M { repeated int32 a = 1 [json_name = "[x]"]; }
  message M { repeated int32 a = 1 [json_name = ""]; repeated int32 __proto__ = 2; repeated M constructor = 3; }
  message M { option deprecated_legacy_json_field_conflicts = true; repeated int32 a_b = 1; repeated int32 aB = 2; }
  message M { repeated .M a = 1; repeated . M b = 2; map < string , . M > c = 3; }
  message message {} message M { repeated message message = 1; oneof o { message m = 2; } }
  message optional {} message int32 {} message M { oneof o { .optional a = 1; .int32 b = 2; } }
  message map {} message stream {} message M { repeated map map = 1; } service S { rpc R (stream stream) returns (.stream); }
  message M { map<string, int32> a_b = 1; message ABEntry {} }
  message M { map<string, int32> a = 1; repeated AEntry b = 2; }
  message M { message A {} map<string, A> a = 1; message B {} map<int32, B> b = 2; message C {} }
  message M { map<float, int32> a = 1; }
  message M { map<string, map<string, int32>> a = 1; }
  message M { oneof o {} }
  message M { oneof o { ; int32 a = 1; } }
  message M { reserved 1 to 5, 5; }
  message M { reserved 5 to 1; }
  message M { reserved 0; }
  message M { reserved 536870912; }
  message M { reserved 1, 2, 3 to max; }
  enum E { A = 0; reserved -5 to -1, 1, 2 to max; }
  enum E { A = 0; B = -2147483648; C = 2147483647; D = -0x1; }
  enum E { A = 0; B = 2147483648; }
  enum E { E_A = 0; A = 1; }
  enum E { Foo = 0; FOO = 1; }
  enum E { option allow_alias = true; B = 0; A = 0; }
  enum E { option allow_alias = false; A = 0; }
  enum E { A = 0; } enum F { A = 0; }
  package a.b; message a {} message M { repeated a.b.M m = 1; }
  package a.b; message M { message b {} repeated b.M m = 1; }
  package a.b; message M { repeated M b = 1; repeated b.M m = 2; }
  package lib; import "base.proto"; message Money {}
  package lib.Money; import "base.proto";
  package lib; import "line.proto"; message Money {}
  import "line.proto"; message M { repeated lib.Money m = 1; }
  import "public.proto"; message M { repeated lib.Money m = 1; repeated lib.sub.Line l = 2; }
  import "base.proto"; import "line.proto"; import "public.proto";
  import "base.proto"; import "base.proto";
  import weak "base.proto"; import public "line.proto";
  import "lite.proto";
  import "lite.proto"; option optimize_for = LITE_RUNTIME;
  import "missing.proto";
  import "new.proto"; message M { repeated new.Top a = 1; repeated new.Top.Shown b = 2; }
  import "new.proto"; message M { repeated new.Top.Hidden a = 1; }
  import "new.proto"; message M { repeated new.Own a = 1; }
  import option "options.proto"; option (opt.file_tag) = "a";
  import option "options.proto"; message M { repeated opt.Rule r = 1; }
  export message M { local enum E { A = 0; } }
  import "google/protobuf/api.proto"; import "google/protobuf/compiler/plugin.proto"; import "google/protobuf/any.proto";
  message M {} service S { rpc A (M) returns (M) {} rpc B (stream M) returns (stream M) { ; option deprecated = true; }; }
  message M {} service S { rpc M (M) returns (M); }
  enum E { A = 0; } service S { rpc R (E) returns (E); }
  option java_package = "a" 'b' "\x41\101\u00e9\U0001F600\ud83d\ude00\a\?"; /** a * / */ // b
  option java_package = "\q";
  option java_package = "a"; option java_package = "a";
  option java_multiple_files = true;
  option java_string_check_utf8 = true;
  option uninterpreted_option = {};
  /* a /* b */
  package a; package b;
  import "options.proto"; message M { repeated int32 a = 1 [(opt.aimed).i = 1]; }
  import "options.proto"; option (opt.file_rule) = { any { [type.googleapis.com/opt.Need] { a: 1 } } };
  import "options.proto"; option (opt.file_rule) = { G { x: 1 } [opt.more]: 2 };
  import "options.proto"; option (opt.file_rule).(opt.more) = 1; option (.opt.file_rule).g.x = 2;
  import "options.proto"; option (opt.file_rule).i = 1; option (opt.file_rule) = { s: "a" };
  import "options.proto"; option (opt.file_rule) = { s: "a" }; option (opt.file_rule).i = 1;
  import "options.proto"; option (opt.file_rule).m = { key: "a" value: 1 };
  import "google/protobuf/descriptor.proto"; message M { option (o) = 1; extend google.protobuf.MessageOptions { repeated int32 o = 5000; } }
  import "google/protobuf/descriptor.proto"; message M { option (M.o) = 1; extend google.protobuf.MessageOptions { repeated int32 o = 5000; } }
  import "google/protobuf/descriptor.proto"; extend google.protobuf.FileOptions { repeated int32 o = 5; }
  import "old.proto"; extend old.Base {}
  import "old.proto"; extend old.Base { repeated int32 a = 100; repeated int32 b = 100; }
  import "old.proto"; message M { map<string, old.Closed> a = 1; }
  message M { option message_set_wire_format = true; extensions 4 to max; }
  message M { extensions 1 to 5 [declaration = { number: 1, full_name: ".a", type: "int32", repeated: true }]; } extend M { repeated int32 a = 1; }
  message M { extensions 1 to 5 [declaration = { number: 1, full_name: ".a", type: "bool", repeated: true }]; } extend M { repeated int32 a = 1; }
  message M { extensions 1 to 5 [verification = DECLARATION]; } extend M { repeated int32 a = 1; }
  message M { repeated int32 a = 1 [ctype = CORD]; }
  message M { repeated string a = 1 [ctype = CORD]; repeated M b = 2 [weak = true]; }
  import "google/protobuf/cpp_features.proto"; option features.(pb.cpp).string_type = VIEW;
  option features = { field_presence: IMPLICIT enum_type: CLOSED };
  option features.default_symbol_visibility = STRICT; message M { export message N {} }
  option features.default_symbol_visibility = STRICT; message M { reserved 1 to max; export enum N { A = 0; } }
  option features.enforce_naming_style = STYLE_LEGACY; message m_1 { repeated int32 A = 1; }
  message M { repeated int32 a_1 = 1; }
  ${nested(31)}
  ${nested(32)}`;

export const WRITTEN_FILES: readonly string[] = [
  ...['syntax = "proto2";', 'syntax = "proto3";', 'edition = "2023";', 'edition = "2024";'].flatMap((head) =>
    lines(head, IN_EVERY_SYNTAX),
  ),
  ...lines(
    "",
    String.raw`
    message M { optional int32 a = 1; }
    syntax = "proto4";
    edition = "2022";
    message M {} syntax = "proto2";
    syntax = "pro" 'to3'; message M { optional int32 a = 1; int32 X_a = 2; oneof _a { int32 b = 3; } }
    message M { optional group a = 1 {} }
    message M { optional group A = 1 { repeated group B = 2 {} } optional A other = 2; oneof o { group C = 3 {} } }
    message M { extensions 1 to 9; } extend M { optional group A = 1 {} } message N {} extend M { optional group B = 2 {} }
    message M { optional bytes a = 1 [default = "\0\n\377'\"é"]; optional string b = 2 [default = ""]; }`,
  ),
  '\uFEFFsyntax = "proto3";\r\nmessage M {\r\n\tint32 a = 1; // é\r\n}',
  'syntax = "proto3";\u00A0message M {}',
];
