/** Files that any schema can import without a reference. Serializers do not register them. */
import type { DescFile } from "@bufbuild/protobuf";
import {
  file_google_protobuf_any,
  file_google_protobuf_api,
  file_google_protobuf_compiler_plugin,
  file_google_protobuf_cpp_features,
  file_google_protobuf_descriptor,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_go_features,
  file_google_protobuf_java_features,
  file_google_protobuf_source_context,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_type,
  file_google_protobuf_wrappers,
} from "@bufbuild/protobuf/wkt";

/** Protobuf's well-known types. */
export const WELL_KNOWN: ReadonlyMap<string, DescFile> = new Map(
  [
    file_google_protobuf_any,
    file_google_protobuf_api,
    file_google_protobuf_compiler_plugin,
    file_google_protobuf_cpp_features,
    file_google_protobuf_descriptor,
    file_google_protobuf_duration,
    file_google_protobuf_empty,
    file_google_protobuf_field_mask,
    file_google_protobuf_go_features,
    file_google_protobuf_java_features,
    file_google_protobuf_source_context,
    file_google_protobuf_struct,
    file_google_protobuf_timestamp,
    file_google_protobuf_type,
    file_google_protobuf_wrappers,
  ].map((file) => [`${file.name}.proto`, file]),
);

const numbered = (members: readonly string[], first: number) =>
  members.map((member, at) => `${member} = ${at + first};`).join(" ");
const message = (name: string, ...fields: readonly string[]) => `message ${name} { ${numbered(fields, 1)} }`;
const choice = (name: string, ...values: readonly string[]) => `enum ${name} { ${numbered(values, 0)} }`;
const file = (packageName: string, imports: readonly string[], ...content: readonly string[]) =>
  [
    `syntax = "proto3"; package ${packageName};`,
    ...imports.map((name) => `import "google/protobuf/${name}.proto";`),
    ...content,
  ].join(" ");
const type = (...content: readonly string[]) => file("google.type", [], ...content);
const typeWith = (imported: string, ...content: readonly string[]) => file("google.type", [imported], ...content);

const MONTHS = "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER".split(" ");
const DAYS = "MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY".split(" ");
const PERIODS = "DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR".split(" ");
const CLOCK = ["int32 hours", "int32 minutes", "int32 seconds", "int32 nanos"];
const DATE = ["int32 year", "int32 month", "int32 day"];
const ADDRESS = "region_code language_code postal_code sorting_code administrative_area locality sublocality".split(
  " ",
);
/** The extension number of Confluent's options. */
const META = 1088;
const OPTIONS = ["File", "Message", "Field", "Enum", "EnumValue"].map((of) => {
  const name = `${of.replace(/(?<=.)V/, "_v").toLowerCase()}_meta`;
  return `extend google.protobuf.${of}Options { Meta ${name} = ${META}; }`;
});

/** The source of Google's and Confluent's common types. */
export const COMMON: ReadonlyMap<string, string> = new Map([
  ["google/type/calendar_period.proto", type(choice("CalendarPeriod", "CALENDAR_PERIOD_UNSPECIFIED", ...PERIODS))],
  [
    "google/type/color.proto",
    typeWith(
      "wrappers",
      message("Color", "float red", "float green", "float blue", "google.protobuf.FloatValue alpha"),
    ),
  ],
  ["google/type/date.proto", type(message("Date", ...DATE))],
  [
    "google/type/datetime.proto",
    typeWith(
      "duration",
      `message DateTime { ${numbered([...DATE, ...CLOCK], 1)}`,
      `oneof time_offset { ${numbered(["google.protobuf.Duration utc_offset", "TimeZone time_zone"], 8)} } }`,
      message("TimeZone", "string id", "string version"),
    ),
  ],
  ["google/type/dayofweek.proto", type(choice("DayOfWeek", "DAY_OF_WEEK_UNSPECIFIED", ...DAYS))],
  ["google/type/decimal.proto", type(message("Decimal", "string value"))],
  [
    "google/type/expr.proto",
    type(message("Expr", "string expression", "string title", "string description", "string location")),
  ],
  ["google/type/fraction.proto", type(message("Fraction", "int64 numerator", "int64 denominator"))],
  [
    "google/type/interval.proto",
    typeWith(
      "timestamp",
      message("Interval", "google.protobuf.Timestamp start_time", "google.protobuf.Timestamp end_time"),
    ),
  ],
  ["google/type/latlng.proto", type(message("LatLng", "double latitude", "double longitude"))],
  ["google/type/localized_text.proto", type(message("LocalizedText", "string text", "string language_code"))],
  ["google/type/money.proto", type(message("Money", "string currency_code", "int64 units", "int32 nanos"))],
  ["google/type/month.proto", type(choice("Month", "MONTH_UNSPECIFIED", ...MONTHS))],
  [
    "google/type/phone_number.proto",
    type(
      `message PhoneNumber { ${message("ShortCode", "string region_code", "string number")}`,
      `oneof kind { ${numbered(["string e164_number", "ShortCode short_code"], 1)} } string extension = 3; }`,
    ),
  ],
  [
    "google/type/postal_address.proto",
    type(
      message(
        "PostalAddress",
        "int32 revision",
        ...ADDRESS.map((name) => `string ${name}`),
        "repeated string address_lines",
        "repeated string recipients",
        "string organization",
      ),
    ),
  ],
  ["google/type/quaternion.proto", type(message("Quaternion", "double x", "double y", "double z", "double w"))],
  ["google/type/timeofday.proto", type(message("TimeOfDay", ...CLOCK))],
  [
    "confluent/meta.proto",
    file(
      "confluent",
      ["descriptor"],
      message("Meta", "string doc", "map<string, string> params", "repeated string tags", "repeated Rule rules"),
      message("Rule", "string name", "string doc", "string expr", "string sql"),
      ...OPTIONS,
    ),
  ],
  [
    "confluent/type/decimal.proto",
    file("confluent.type", [], message("Decimal", "bytes value", "uint32 precision", "int32 scale")),
  ],
  // Its name in Confluent's Python client.
  ["confluent/types/decimal.proto", file("confluent.type", [], 'import public "confluent/type/decimal.proto";')],
  ["confluent/type/variant.proto", file("confluent.type", [], message("Variant", "bytes metadata", "bytes value"))],
]);
