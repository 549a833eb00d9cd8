/** The converters that need no schema registry. */
import type { ConverterPlugin } from "../plugin/converter.ts";
import { jsonConverter } from "./json.ts";
import { byteArrayConverter, numberConverters } from "./plain.ts";
import { simpleHeaderConverter } from "./simple-header.ts";
import { stringConverter } from "./string.ts";

export const CONVERTERS: readonly ConverterPlugin[] = [
  jsonConverter,
  stringConverter,
  byteArrayConverter,
  ...numberConverters,
  simpleHeaderConverter,
];
