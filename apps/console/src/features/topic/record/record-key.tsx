import type { TailRecord } from "../../../live/tail-record.ts";
import { CopyButton } from "../../../ui/command-line.tsx";
import { Tag } from "../../../ui/status.tsx";
import { SameKey } from "./same-key.tsx";
import { SchemaName, useDecodedRecord } from "./schema-value.tsx";

/** The key's rows in the record details, decoded if the key has a schema. */
export function RecordKey({ topic, record }: { topic: string; record: TailRecord }) {
  const { schema = null, error = null, text: json = "" } = useDecodedRecord(topic, record, "key").data ?? {};
  const text = schema === null ? record.key : json;
  const isBase64 = schema === null && record.keyBase64;
  return (
    <>
      <dt className="text-ink-3">Key</dt>
      <dd className="flex min-w-0 items-center gap-1">
        {text === null ? (
          <span className="text-ink-3">none</span>
        ) : (
          <>
            <code className="mono break-all" data-testid="record-key">
              {text}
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
    </>
  );
}
