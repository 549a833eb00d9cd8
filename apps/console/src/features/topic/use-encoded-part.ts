import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { explain } from "../../rest/problem-error.ts";
import { type Part, partFault } from "./draft-part.ts";
import { needsEncoding } from "./envelope.ts";
import { encodePart } from "./record-draft.ts";

/** Checks a part against its schema while it is typed. `encoded` is for display: it may be one keystroke behind. */
export function useEncodedPart(
  topic: string,
  part: Part,
): { readonly encoded: Part | null; readonly fault: string | null } {
  const isWanted = needsEncoding(part) && partFault(part) === null;
  const { data, error, isPlaceholderData } = useQuery({
    queryKey: ["encoded", topic, part.schema, isWanted ? part.text : null],
    queryFn: ({ signal }) => encodePart(topic, part, signal),
    enabled: isWanted,
    placeholderData: keepPreviousData,
    gcTime: 0,
    retry: false,
  });
  if (!isWanted) return { encoded: needsEncoding(part) ? null : part, fault: null };
  if (error !== null) return { encoded: null, fault: explain(error).text };
  if (data === undefined || !("fault" in data)) return { encoded: data ?? null, fault: null };
  return { encoded: null, fault: isPlaceholderData ? null : data.fault };
}
