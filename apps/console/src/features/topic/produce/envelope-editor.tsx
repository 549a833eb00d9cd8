/** Editing records as text before they are sent. */
import { useEffect, useMemo, useRef, useState } from "react";
import { explain } from "../../../rest/problem-error.ts";
import { collectEnvelopes } from "../../../rest/search-envelopes.ts";
import type { Search } from "../../../rest/search-records.ts";
import { Field } from "../../../ui/field.tsx";
import { type EditedEnvelopes, readEnvelopes } from "./edited-envelopes.ts";
import { decodeEnvelopes } from "./schema-envelopes.ts";

export interface EnvelopeDraft {
  readonly text: string;
  readonly parsed: EditedEnvelopes;
  /** Some keys or values are encoded by the console before they are sent. */
  readonly hasSchemas: boolean;
}

/** `draft` is null until the records are loaded for editing. */
export function useEnvelopeDraft() {
  const [text, setText] = useState<string | null>(null);
  const [loaded, setLoaded] = useState<readonly string[]>([]);
  const [error, setError] = useState<string | null>(null);
  const loading = useRef<AbortController | null>(null);
  const cancel = () => {
    loading.current?.abort();
    setError(null);
  };
  useEffect(() => () => loading.current?.abort(), []);
  const load = async (search: Search) => {
    cancel();
    const { signal } = (loading.current = new AbortController());
    try {
      const lines = await collectEnvelopes(search, signal);
      if (lines === null)
        return setError("Too many records to edit here. Download them as NDJSON, edit the file and import it.");
      const decoded = await decodeEnvelopes(search.topic, lines, signal);
      setLoaded(decoded);
      setText(decoded.join("\n"));
    } catch (thrown) {
      if (!signal.aborted) setError(explain(thrown).text);
    }
  };
  const draft = useMemo(
    (): EnvelopeDraft | null =>
      text === null
        ? null
        : { text, parsed: readEnvelopes(text, loaded), hasSchemas: /"(?:key|value)_schema"/.test(text) },
    [text, loaded],
  );
  return { draft, error, load, cancel, setText };
}

export function EnvelopeEditor({
  draft: { text, parsed, hasSchemas },
  isReadOnly,
  onChange,
}: {
  draft: EnvelopeDraft;
  isReadOnly: boolean;
  onChange: (text: string) => void;
}) {
  return (
    <Field
      label="Records, one per line"
      help={
        "A record whose key you change goes to the new key's partition." +
        (hasSchemas ? " Keys and values next to key_schema or value_schema are encoded with that schema." : "")
      }
      error={parsed.ok ? null : parsed.message}
      className="mt-3 flex flex-col gap-1"
    >
      {(aria) => (
        <textarea
          {...aria}
          className="field w-full"
          rows={12}
          wrap="off"
          spellCheck={false}
          value={text}
          readOnly={isReadOnly}
          onChange={(event) => onChange(event.target.value)}
          data-testid="send-records-text"
        />
      )}
    </Field>
  );
}
