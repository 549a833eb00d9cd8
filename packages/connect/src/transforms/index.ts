/** Kafka's sixteen transforms and three predicates, and two of Debezium's transforms. */
import type { TransformPlugin } from "../plugin/transform.ts";
import { cast } from "./cast.ts";
import { eventRouter } from "./debezium/event-router.ts";
import { extractNewRecordState } from "./debezium/extract-new-record-state.ts";
import { extractField, hoistField, replaceField, setSchemaMetadata } from "./fields.ts";
import { flatten } from "./flatten.ts";
import { maskField } from "./mask-field.ts";
import { dropHeaders, filter, headerFrom, insertField, insertHeader, regexRouter, valueToKey } from "./records.ts";
import { timestampConverter, timestampRouter } from "./times.ts";

export { PREDICATES } from "./predicates.ts";

export const TRANSFORMS: readonly TransformPlugin[] = [
  ...cast,
  dropHeaders,
  ...extractField,
  filter,
  ...flatten,
  ...headerFrom,
  ...hoistField,
  ...insertField,
  insertHeader,
  ...maskField,
  regexRouter,
  ...replaceField,
  ...setSchemaMetadata,
  ...timestampConverter,
  timestampRouter,
  valueToKey,
  extractNewRecordState,
  eventRouter,
];
