import { clientErrorColumns } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatAge } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useLiveView, useRows } from "../../live/selectors.ts";
import { Panel } from "../../ui/panel.tsx";

const shownMax = 100;
const ranks = { failure: 0, transient: 1, normal: 2 };

/** The errors that Kafka and HTTP clients have received, current failures first. */
export function ClientErrors({ text, showsNormal }: { text: string; showsNormal: boolean }) {
  useLiveView("client-errors");
  const errors = useRows("client-errors")
    .map((row) => clientErrorColumns.fields(row))
    .filter(({ category }) => showsNormal || category !== "normal")
    .filter((one) => `${one.client_id} ${one.principal} ${one.host}`.toLowerCase().includes(text.trim().toLowerCase()))
    .sort(
      (a, b) =>
        Math.sign(b.repeats) - Math.sign(a.repeats) ||
        ranks[a.category] - ranks[b.category] ||
        b.series_ts - a.series_ts,
    );
  if (errors.length === 0) return null;
  const aside = errors.length > shownMax ? `${shownMax} of ${formatInteger(errors.length)}` : "Last 15 minutes";
  return (
    <Panel title="Errors" aside={aside} testId="client-errors" flush>
      <ul className="max-h-80 divide-y divide-line overflow-y-auto" tabIndex={0} aria-label="Errors">
        {errors.slice(0, shownMax).map((one) => (
          <li key={one.id} className="px-4 py-2 text-sm break-words">
            <span className="num float-right pl-3">{`${plural(one.count, "time")}, ${formatAge(Math.max(0, serverNow() - one.last_ts))} ago`}</span>
            <span className="font-medium">{one.client_id || "(no client ID)"}: </span>
            <span className={one.category === "failure" && one.repeats > 0 ? "text-bad" : ""}>{one.error}</span>
            {` for ${one.request}${one.resource && `, ${one.resource_type} ${one.resource}`}`}
            <p className="text-ink-2">{`${one.host}${one.broker === null ? "" : ` at broker ${one.broker}`}: ${one.message}`}</p>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
