/** The plugin API for connectors, converters, transforms and predicates. */
export {
  type CleanUpContext,
  type Connector,
  type PlanContext,
  type SettingFault,
  type SinkConnector,
  type SinkContext,
  type SinkTask,
  type SourceConnector,
  type CapturedTables,
  type SourceContext,
  type SourceOffset,
  type SourceTask,
  type TaskConfig,
  type TaskContext,
  type WrittenRecord,
  defineSink,
  defineSource,
} from "./connector.ts";
export type { Converter, ConverterPlugin } from "./converter.ts";
export { exactDigits, keepDigits } from "../values/exact-digits.ts";
export { isMembers, jsonOf, parseJson } from "../values/json-value.ts";
export { readableText, type ValueForms, valueForms } from "../values/readable-text.ts";
export { dataJson } from "../values/typed-json.ts";
export { checked, schemaOf } from "../values/typed-value.ts";
export { type JavaDateFormat, type JavaDateOptions, javaDateFormat, javaDateFormatError } from "../java/date-format.ts";
export { type JavaPattern, javaPattern, javaPatternError } from "../java/pattern.ts";
export type * from "./record.ts";
export { DATE, DECIMAL, TIME, TIMESTAMP } from "./schema.ts";
export type { ConnectValue, Schema, SchemaAndValue, SchemaField, SchemaType } from "./schema.ts";
export type { ConfigOf, SettingDef, SettingDefs, SettingType } from "./setting.ts";
export { DEFAULTS, DEFAULTS_SETTING, unsupportedSetting } from "./setting.ts";
export { type PredicatePlugin, type TransformPlugin, definePredicate, defineTransform } from "./transform.ts";
