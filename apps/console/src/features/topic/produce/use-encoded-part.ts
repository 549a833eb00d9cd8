import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { explain } from "../../../rest/problem-error.ts";
import type { RecordPart } from "../../../rest/schemas.ts";
import { partError } from "./draft-part.ts";
import { type Draft, needsEncoding } from "./envelope.ts";
import { type EncodedPart, encodePart, partOf } from "./record-draft.ts";

/** Checks a part against its schema while it is typed. `encoded` is for display: it may be one keystroke behind. */
export function useEncodedPart(
  topic: string,
  draft: Draft,
  name: RecordPart,
): { readonly encoded: EncodedPart | null; readonly error: string | null } {
  const { part, isInHeader } = partOf(draft, name);
  const isWanted = needsEncoding(part) && partError(part) === null;
  const { data, error, isPlaceholderData } = useQuery({
    queryKey: ["encoded", topic, name, isInHeader, part.schema, isWanted ? part.text : null],
    queryFn: ({ signal }) => encodePart(topic, draft, name, signal),
    enabled: isWanted,
    placeholderData: keepPreviousData,
    gcTime: 0,
    retry: false,
  });
  if (!isWanted) return { encoded: needsEncoding(part) ? null : { part, header: null }, error: null };
  if (error !== null) return { encoded: null, error: explain(error).text };
  if (data === undefined || !("fault" in data)) return { encoded: data ?? null, error: null };
  return { encoded: null, error: isPlaceholderData ? null : data.fault };
}
