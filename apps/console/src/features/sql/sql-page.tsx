import { lazy, Suspense } from "react";
import { plural } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { Page } from "../../shell/page.tsx";
import { Notice } from "../../ui/notice.tsx";
import { TabBar } from "../../ui/tab-bar.tsx";
import { oneOf } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import type { SqlCatalog } from "./catalog.ts";
import { EditorTab } from "./editor-tab.tsx";
import { useCatalog } from "./sql-http.ts";

const QueriesTab = lazy(async () => ({ default: (await import("./queries-tab.tsx")).QueriesTab }));

const TABS = [
  { id: "editor", label: "Editor" },
  { id: "queries", label: "Persistent queries" },
] as const;
const POLL_MS = { editor: 10_000, queries: 2_000 };

export function SqlPage() {
  const [search, change] = useViewState();
  const tab = oneOf(search["tab"], ["editor", "queries"]);
  const { data: catalog, error } = useCatalog(POLL_MS[tab]);
  return (
    <Page
      title="SQL"
      meta={
        catalog !== undefined ? summaryOf(catalog) : error === null ? "Connecting to the SQL service" : "Unavailable"
      }
    >
      {error !== null && (
        <Notice tone="bad" testId="sql-unavailable">
          {explain(error).text} {catalog !== undefined && "The lists below are out of date."}
        </Notice>
      )}
      <TabBar
        label="SQL"
        tabs={TABS}
        active={tab}
        onSelect={(id) => change({ tab: id === "editor" ? undefined : id })}
      />
      {/* It stays mounted, so that its query keeps running. */}
      <div role="tabpanel" id="panel-editor" aria-labelledby="tab-editor" hidden={tab !== "editor"}>
        <EditorTab catalog={catalog} />
      </div>
      {tab === "queries" && (
        <div
          role="tabpanel"
          id="panel-queries"
          aria-labelledby="tab-queries"
          className={error === null ? "" : "stale-values"}
        >
          <Suspense fallback={null}>{catalog !== undefined && <QueriesTab catalog={catalog} />}</Suspense>
        </div>
      )}
    </Page>
  );
}

function summaryOf({ sources, queries }: SqlCatalog): string {
  const streams = sources.filter(({ kind }) => kind === "STREAM").length;
  const persistent = queries.filter(({ sink }) => sink !== null).length;
  return [
    plural(streams, "stream"),
    plural(sources.length - streams, "table"),
    plural(persistent, "persistent query", "persistent queries"),
  ].join(", ");
}
