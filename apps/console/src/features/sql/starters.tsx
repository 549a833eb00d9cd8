import { Waves } from "lucide-react";
import { useStore } from "zustand";
import { trafficRequirement, trafficStore, trafficTopic } from "../../live/demo-traffic.ts";
import { Button } from "../../ui/button.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useStartTraffic } from "../demo/use-start-traffic.ts";

interface Starter {
  readonly title: string;
  readonly description: string;
  readonly sql: string;
  readonly view?: "chart";
}

const TOPIC = `\`${trafficTopic}\``;
const STARTERS: readonly Starter[] = [
  {
    title: "Filter a topic",
    description: "Large orders as they arrive. Columns are inferred from the records.",
    sql: `SELECT ROWTIME, item, amount, city\nFROM ${TOPIC}\nWHERE amount >= 3\nEMIT CHANGES;`,
  },
  {
    title: "Chart a window",
    description: "Items sold in each city, in windows of five seconds.",
    sql: `SELECT city, WINDOWSTART, SUM(amount) AS items\nFROM ${TOPIC}\nWINDOW TUMBLING (SIZE 5 SECONDS)\nGROUP BY city\nEMIT CHANGES;`,
    view: "chart",
  },
  {
    title: "Keep running totals",
    description: "One row for each item, updated in place.",
    sql: `SELECT item, COUNT(*) AS orders, SUM(amount) AS items\nFROM ${TOPIC}\nGROUP BY item\nEMIT CHANGES;`,
  },
  {
    title: "Create a table",
    description: "A persistent query, which keeps running after you close this page.",
    sql: `CREATE STREAM IF NOT EXISTS demo_orders (item STRING, amount INT, city STRING)
  WITH (KAFKA_TOPIC = '${trafficTopic}', VALUE_FORMAT = 'JSON');

CREATE TABLE IF NOT EXISTS demo_sales AS
  SELECT city, SUM(amount) AS items FROM demo_orders GROUP BY city;

SELECT * FROM demo_sales EMIT CHANGES;`,
  },
];

/** Example queries over the demo traffic. Choosing one only puts it in the editor. */
export function Starters({ onChoose }: { onChoose: (starter: Starter) => void }) {
  const { running } = useStore(trafficStore);
  const startTraffic = useStartTraffic();
  return (
    <Panel title="Examples" testId="sql-starters">
      <div className="flex flex-col gap-3">
        <div className="flex min-h-8 flex-wrap items-center gap-x-4 gap-y-2">
          <p className="min-w-48 flex-1 text-ink-2">
            Query any topic with ksqlDB's SQL and watch the result change. These examples read the demo traffic in{" "}
            <span className="mono whitespace-nowrap">{trafficTopic}</span>
            {running ? ", which this tab is producing." : "."}
          </p>
          {!running && (
            <Button
              mutates
              icon={<Waves aria-hidden size={14} />}
              onClick={() => startTraffic()}
              requires={trafficRequirement}
              data-testid="sql-traffic"
            >
              Generate traffic
            </Button>
          )}
        </div>
        <ul className="grid gap-2 sm:grid-cols-2">
          {STARTERS.map((starter) => (
            <li key={starter.title}>
              <button
                type="button"
                onClick={() => onChoose(starter)}
                data-testid="sql-starter"
                className="flex size-full flex-col gap-0.5 rounded-md border border-line bg-raised px-3 py-2.5 text-left transition-colors hover:border-line-strong hover:bg-hover"
              >
                <span className="font-medium text-accent">{starter.title}</span>
                <span className="text-xs text-ink-2">{starter.description}</span>
              </button>
            </li>
          ))}
        </ul>
      </div>
    </Panel>
  );
}
