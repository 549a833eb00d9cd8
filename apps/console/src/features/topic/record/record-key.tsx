import { useQuery } from "@tanstack/react-query";
import { type TopicSerdes, unquoteJson } from "@vitrine/api";
import { visibleText, windowOf, windowText } from "../../../format/stored-part.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { firstMatch, type Search } from "../../../rest/search-records.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { CopyButton } from "../../../ui/command-line.tsx";
import { Tag } from "../../../ui/status.tsx";
import { SameKey } from "./same-key.tsx";
import { SchemaName, useDecodedRecord } from "./schema-value.tsx";

/** The key's rows in the record details, decoded if the key has a schema or a serde. */
export function RecordKey({ topic, record }: { topic: string; record: TailRecord }) {
  const serdes = useSerdes(topic);
  const zone = usePreference("zone");
  const hasSerde = serdes.key !== "auto" || serdes.window !== "none";
  const withSerde = useKeyJson(topic, record, hasSerde ? serdes : null);
  const withSchema = useDecodedRecord(topic, record, "key", !hasSerde).data;
  const { schema = null, error = null, isJson = false, text: json = "" } = (hasSerde ? null : withSchema) ?? {};
  const decoded = isJson ? json : unquoteJson(withSerde);
  const text = decoded ?? record.key;
  const isBase64 = decoded === null && record.keyBase64;
  const window = windowOf(record, serdes);
  return (
    <>
      <dt className="text-ink-3">Key</dt>
      <dd className="flex min-w-0 items-center gap-1">
        {text === null ? (
          <span className="text-ink-3">none</span>
        ) : (
          <>
            <code className="mono break-all whitespace-pre-wrap" data-testid="record-key">
              {visibleText(text)}
            </code>
            {isBase64 && <Tag>base64</Tag>}
            <CopyButton text={text} label="Copy key" />
          </>
        )}
      </dd>
      {schema !== null && (
        <dd className="col-start-2 text-xs text-ink-2" data-testid="record-key-schema">
          <SchemaName schema={schema} />
        </dd>
      )}
      {error !== null && <dd className="col-start-2 text-xs text-warn">Schema decoding failed: {error}</dd>}
      {text !== null && !isBase64 && (
        <dd className="col-start-2">
          <SameKey topic={topic} record={record} text={text} />
        </dd>
      )}
      {window !== null && (
        <>
          <dt className="text-ink-3">{window.end === undefined ? "Window start" : "Session"}</dt>
          <dd className="mono" data-testid="record-window">
            {windowText(window, zone)}
          </dd>
        </>
      )}
    </>
  );
}

/** The server decodes it, because the key before a window may have a schema. */
function useKeyJson(topic: string, record: TailRecord, serdes: TopicSerdes | null): string | null {
  const search: Search = {
    topic,
    filter: "",
    partition: null,
    positions: recordKey(record),
    isolation: "uncommitted",
    ...(serdes && { serdes }),
  };
  const { data } = useQuery({
    queryKey: ["decoded-key", search, record.key],
    queryFn: ({ signal }) => firstMatch(search, { order: "oldest", cursor: null }, signal),
    enabled: serdes !== null && record.key !== null && record.keyJson === undefined,
  });
  return serdes === null ? null : (record.keyJson ?? data?.keyJson ?? null);
}
