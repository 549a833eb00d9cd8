import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { useMemo } from "react";
import { formatByteRate, formatInteger, formatRate } from "../../format/numbers.ts";
import { useClusterInfo, useRows } from "../../live/selectors.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { classNames } from "../../ui/class-names.ts";
import { Sparkline } from "../../ui/charts/sparkline.tsx";
import { toneIcons } from "../../ui/status.tsx";
import { samplesOf, seriesOf } from "./metrics.ts";

const lastTwoMinutes = 120;

/** The overview's key figures, with two-minute sparklines. */
export function IndicatorBand() {
  const info = useClusterInfo();
  const rows = useRows("metrics");
  const samples = useMemo(() => samplesOf(rows).slice(-lastTwoMinutes), [rows]);
  const now = samples.at(-1);
  const counts = info?.counts;
  const brokersOffline = counts ? counts.brokers - counts.brokers_online : 0;
  // Without a quorum, no ISR shrinks and no leader is elected, so a count of 0 does not mean healthy.
  const isCurrent = info?.quorum.has === true && info.health_unknown !== true;
  const healthy = isCurrent ? "good" : undefined;
  const toneOf = (problems: number | undefined, tone: "bad" | "warn") => ((problems ?? 0) > 0 ? tone : healthy);
  return (
    <section
      aria-label="Indicators"
      className="panel grid grid-cols-2 divide-line overflow-hidden sm:grid-cols-4 2xl:grid-cols-8 [&>*]:border-b [&>*]:border-r [&>*]:border-line [&>*]:-mb-px [&>*]:-mr-px"
    >
      <Indicator
        testId="indicator-brokers"
        label="Brokers online"
        to="/c/$id/brokers"
        tone={toneOf(brokersOffline, "bad")}
      >
        {counts ? `${counts.brokers_online} of ${counts.brokers}` : "\u2013"}
      </Indicator>
      <Indicator
        testId="indicator-controller"
        label="Active controller"
        to="/c/$id/quorum"
        tone={info?.quorum.has === false ? "bad" : healthy}
      >
        {info ? (info.quorum.has && info.controller >= 0 ? `node ${info.controller}` : "none") : "\u2013"}
      </Indicator>
      <Indicator testId="indicator-urp" label="Under-replicated" to="/c/$id/topics" tone={toneOf(counts?.urp, "warn")}>
        {formatInteger(counts?.urp)}
      </Indicator>
      <Indicator
        testId="indicator-below-min-isr"
        label="Under min ISR"
        to="/c/$id/topics"
        tone={toneOf(counts?.below_min_isr, "bad")}
      >
        {formatInteger(counts?.below_min_isr)}
      </Indicator>
      <Indicator
        testId="indicator-offline"
        label="Offline partitions"
        to="/c/$id/topics"
        tone={toneOf(counts?.offline, "bad")}
      >
        {formatInteger(counts?.offline)}
      </Indicator>
      <Indicator testId="indicator-in-msgs" label="Records in / s" spark={seriesOf(samples, "in_msgs")}>
        {formatRate(now?.in_msgs)}
      </Indicator>
      <Indicator testId="indicator-in-bytes" label="Bytes in" spark={seriesOf(samples, "in_bytes")}>
        {formatByteRate(now?.in_bytes)}
      </Indicator>
      <Indicator
        testId="indicator-worst-lag"
        label="Max replica lag"
        spark={seriesOf(samples, "worst_lag")}
        colour="var(--g-purple)"
      >
        {formatInteger(now?.worst_lag)}
      </Indicator>
    </section>
  );
}

interface IndicatorProps {
  label: string;
  children: ReactNode;
  testId: string;
  to?: "/c/$id/brokers" | "/c/$id/quorum" | "/c/$id/topics";
  tone?: "bad" | "warn" | "good" | undefined;
  spark?: readonly number[];
  colour?: string;
}

function Indicator({ label, children, testId, to, tone, spark, colour }: IndicatorProps) {
  const id = useClusterId();
  const Icon = tone && toneIcons[tone];
  const body = (
    <>
      <span className="block truncate text-xs text-ink-3">{label}</span>
      <span className="mt-1 flex items-center justify-between gap-3 overflow-hidden">
        <span
          data-testid={testId}
          className={classNames(
            "live-value flex items-center gap-1.5 text-lg leading-6 font-semibold whitespace-nowrap num",
            tone === "bad" ? "text-bad" : tone === "warn" ? "text-warn" : "text-ink",
          )}
        >
          {Icon && <Icon aria-hidden size={16} strokeWidth={2.25} className={tone === "good" ? "text-good" : ""} />}
          {children}
        </span>
        {spark && <Sparkline values={spark} width={84} height={24} colour={colour} />}
      </span>
    </>
  );
  // The counts include internal topics, so the list must too.
  const search = to === "/c/$id/topics" && (tone === "bad" || tone === "warn") ? { sort: "-isr", internal: "1" } : {};
  return to ? (
    <Link to={to} params={{ id }} search={search} className="block px-4 py-2.5 transition-colors hover:bg-hover">
      {body}
    </Link>
  ) : (
    <div className="px-4 py-2.5">{body}</div>
  );
}
