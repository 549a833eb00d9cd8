/** Requests to the SQL service. The first one starts it, so only the SQL page and the demo may import this file. */
import { queryOptions, useQuery } from "@tanstack/react-query";
import { type HttpClient, ProblemError, problemOf, sseEvents } from "@vitrine/live-client";
import { useEffect, useState } from "react";
import { sessionFetch } from "../../access/session.ts";
import { useFreshness } from "../../live/selectors.ts";
import { liveHttp } from "../../rest/http.ts";
import { root } from "../../url/root.ts";
import type { ScriptError, SqlCatalog, TopicColumns } from "./catalog.ts";

export const CATALOG_KEY = ["sql", "catalog"];
const CHECK_DELAY_MS = 500;
/** An error can go away without an edit, for example when a missing topic is created. */
const RECHECK_MS = 3_000;
const NO_ERRORS: readonly ScriptError[] = [];

/** Where push queries start reading streams. */
export type StartOffset = "latest" | "earliest";

/** With `from=latest`, a table would show only the keys that change, and persistent queries would skip records. */
export function fromQuery(from: StartOffset): string {
  return `from=${from === "earliest" ? "earliest" : "current"}`;
}

export function useCatalog(pollMs: number) {
  const isPaused = useFreshness() === "paused";
  return useQuery({
    queryKey: CATALOG_KEY,
    queryFn: ({ signal }) => liveHttp.json<SqlCatalog>("GET", "/sql/catalog", { signal }),
    refetchInterval: isPaused ? false : pollMs,
    gcTime: 0,
  });
}

export function topicColumnsQuery(topic: string) {
  return queryOptions({
    queryKey: ["sql", "topic", topic],
    queryFn: () => liveHttp.json<TopicColumns>("GET", `/sql/topics/${encodeURIComponent(topic)}/columns`),
    retry: false,
  });
}

/** The script's errors, checked once typing pauses. Until then the earlier ones remain, so the page stays still. */
export function useScriptErrors(script: string): readonly ScriptError[] {
  const [sql, setSql] = useState(script);
  useEffect(() => {
    const timer = setTimeout(() => setSql(script), CHECK_DELAY_MS);
    return () => clearTimeout(timer);
  }, [script]);
  const { data, isLoading } = useQuery({
    queryKey: ["sql", "check", sql],
    queryFn: ({ signal }) => liveHttp.json<{ errors: ScriptError[] }>("POST", "/sql/check", { json: { sql }, signal }),
    enabled: sql.trim() !== "",
    refetchInterval: ({ state }) => (state.data?.errors.length === 0 ? false : RECHECK_MS),
    gcTime: 0,
    retry: false,
  });
  const [errors, setErrors] = useState(NO_ERRORS);
  const checked = data?.errors ?? NO_ERRORS;
  if (sql === script && !isLoading && checked !== errors) setErrors(checked);
  return errors;
}

export function runStatement(http: HttpClient, sql: string): Promise<string> {
  return http.text("POST", "/sql", { json: { sql }, accept: "application/x-ndjson" });
}

export async function scriptEvents(sql: string, from: StartOffset, signal: AbortSignal) {
  const response = await sessionFetch(`${root}/v1/sql?format=sse&${fromQuery(from)}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ sql }),
    signal,
  });
  if (!response.ok || response.body === null) throw new ProblemError(problemOf(response.status, await response.text()));
  return sseEvents(response.body);
}
