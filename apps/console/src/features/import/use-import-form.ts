/** State of the import form: the user's choices, the defaults detected from the file, and the preview. */
import type { CsvTable } from "@vitrine/formats/csv";
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { isJson, listFields } from "../../format/json-fields.ts";
import { readSubjects, schemaSelector } from "../../rest/schemas.ts";
import type { ImportOptions } from "./import-file.ts";
import { areEnvelopes, detectFormat, type FileFormat, type Item, readItems } from "./read-items.ts";

const SAMPLED_ITEMS = 100;

/** null: the default for this file and topic. */
interface Choices {
  readonly format: FileFormat | null;
  readonly encoding: string;
  readonly delimiter: string;
  readonly headerLine: number | null;
  readonly skip: number;
  readonly keyField: string;
  readonly hasEnvelopes: boolean | null;
  readonly keepsTimestamps: boolean;
  readonly types: string;
  readonly usesValueSchema: boolean | null;
  readonly usesKeySchema: boolean | null;
  /** The Protobuf message of the values. */
  readonly message: string;
}

const defaults: Choices = {
  format: null,
  encoding: "utf-8",
  delimiter: "",
  headerLine: null,
  skip: 0,
  keyField: "",
  hasEnvelopes: null,
  keepsTimestamps: true,
  types: "",
  usesValueSchema: null,
  usesKeySchema: null,
  message: "",
};

interface Sample {
  readonly format: FileFormat;
  readonly items: readonly Item[];
  readonly table: CsvTable | null;
  readonly error: string | null;
}

export type ImportForm = ReturnType<typeof useImportForm>;

/** `fileId` identifies the selection in the query cache. */
export function useImportForm(topic: string, file: File, fileId: number) {
  const [choices, setChoices] = useState(defaults);
  const { encoding, delimiter, headerLine, types, keepsTimestamps, message } = choices;
  const subjects = useQuery({
    queryKey: ["schema-choices"],
    queryFn: ({ signal }) => readSubjects(signal),
    staleTime: 0,
  });
  const hasSchema =
    choices.usesValueSchema !== false && subjects.data?.some((one) => one.subject === `${topic}-value`) === true;
  const read = useQuery({
    queryKey: ["import-sample", fileId, choices.format, encoding, delimiter, headerLine, types, hasSchema],
    queryFn: () => readSample(file, choices, hasSchema),
    placeholderData: (previous) => previous,
    structuralSharing: false,
    networkMode: "always",
    gcTime: 0,
  });
  const sample = read.data;
  const format = choices.format ?? sample?.format ?? "lines";
  const isJsonFormat = format === "json" || format === "ndjson";
  const documents = (isJsonFormat ? (sample?.items ?? []) : []).flatMap((item) =>
    "text" in item && isJson(item.text) ? item.text.trim() : [],
  );
  const hasEnvelopes = isJsonFormat && (choices.hasEnvelopes ?? areEnvelopes(documents));
  const keyFields = format === "csv" ? (sample?.table?.names ?? []) : hasEnvelopes ? [] : listFields(documents);
  const keyField = keyFields.includes(choices.keyField) ? choices.keyField : "";
  const schemaOf = (part: string, applies: boolean) =>
    applies ? subjects.data?.find(({ subject }) => subject === `${topic}-${part}`) : undefined;
  const valueSchema = schemaOf("value", format !== "lines");
  const keySchema = schemaOf("key", hasEnvelopes || keyField !== "");
  // The bytes in a download are already encoded.
  const usesValueSchema = valueSchema !== undefined && (choices.usesValueSchema ?? !hasEnvelopes);
  const usesKeySchema = keySchema !== undefined && (choices.usesKeySchema ?? !hasEnvelopes);
  const query = {
    ...(usesValueSchema && { schema: schemaSelector(valueSchema), ...(message !== "" && { message }) }),
    ...(usesKeySchema && { key_schema: schemaSelector(keySchema) }),
    ...(((valueSchema && !usesValueSchema) || (keySchema && !usesKeySchema)) && { raw: "1" }),
  };
  const options: ImportOptions = {
    format,
    encoding,
    delimiter,
    headerLine,
    types,
    hasSchema,
    skip: choices.skip,
    keyField,
    hasEnvelopes,
    keepsTimestamps,
    query,
  };
  return {
    choices,
    choose: (change: Partial<Choices>) => setChoices({ ...choices, ...change }),
    options,
    sample,
    keyFields,
    valueSchema,
    keySchema,
    isLoading: read.isFetching || subjects.isFetching,
    schemaError: subjects.error,
  };
}

async function readSample(file: File, choices: Choices, hasSchema: boolean): Promise<Sample> {
  let format = choices.format ?? "lines";
  try {
    format = choices.format ?? (await detectFormat(file, choices.encoding));
    for await (const { items, table } of readItems(file, { ...choices, format, hasSchema }))
      if (items.length > 0) return { format, items: items.slice(0, SAMPLED_ITEMS), table, error: null };
    return { format, items: [], table: null, error: "The file contains no records." };
  } catch (error) {
    return { format, items: [], table: null, error: (error as Error).message };
  }
}
