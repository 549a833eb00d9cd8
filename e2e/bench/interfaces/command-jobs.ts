/** Jobs that are one command: curl or `vitrine`. */
import { json } from "../../fixtures/cluster/topics.ts";
import { type Comparison, customerCount, inDuckDb, type Job, prints, recordCount, writes } from "./job.ts";
import { FIELDS, STATUSES } from "./orders.ts";
import { ORDERS } from "./workbench.ts";

const LARGE_TOTAL = 990;
const TOP_ROWS = 10;
const GROUPS = `SELECT status, COUNT(*), SUM(total) FROM ${ORDERS} GROUP BY status`;
const TOP = `SELECT customer, SUM(total) AS s FROM ${ORDERS} GROUP BY customer ORDER BY s DESC LIMIT ${TOP_ROWS}`;

const upload = (file: string, type: string, path: string) =>
  `curl -fsS -o /dev/null -X POST -T ${file} -H 'Content-Type: ${type}' "$VITRINE_URL/topics/${path}"`;
const search = (query: string) => `curl -fsS "$VITRINE_URL/topics/${ORDERS}/search?download=ndjson&${query}"`;

const kcatWrite = writes((bench, topic) => bench.shell(`write_topic ${topic} -l orders.ndjson`));
const ndjsonUpload = writes((bench, topic) =>
  bench.shell(upload("orders.ndjson", "application/x-ndjson", `${topic}/values`)),
);

const avroUpload: Job = async (bench, timed) => {
  const topic = await bench.newTopic();
  const fields = FIELDS.map(({ name, avro }) => ({ name, type: avro }));
  const schema = JSON.stringify({ type: "record", name: "Order", fields });
  await bench.cluster.json(`/services/schema_registry/subjects/${topic}-value/versions`, json("POST", { schema }));
  await timed(() => bench.shell(upload("orders.ndjson", "application/x-ndjson", `${topic}/values?schema=latest`)));
  return recordCount(bench, topic);
};

/** A script that looks for the reference of one order. */
function findsOne(scriptOf: (reference: string) => string): Job {
  return (bench, timed) => prints(scriptOf(bench.orders.at(-1)!.reference))(bench, timed);
}

/** The gateway keeps the latest records of a topic that it has read, so each round needs a new topic. */
function printsOfNewTopic(scriptOf: (topic: string) => string): Job {
  return async (bench, timed) => prints(scriptOf(await bench.newOrdersTopic()))(bench, timed);
}

/** A script that copies the data directory to `backup`. It returns the number of brokers in the copy. */
function backsUp(script: string): Job {
  return async (bench, timed) => {
    await timed(() => bench.shell(script));
    return bench.shell("ls -d backup/broker-* | wc -l; rm -rf backup");
  };
}

export const COMMAND_COMPARISONS: readonly Comparison[] = [
  { name: "upload-ndjson", title: "NDJSON upload", job: ndjsonUpload, baselineTitle: "kcat", baseline: kcatWrite },
  {
    name: "upload-csv",
    title: "CSV upload",
    job: writes((bench, topic) => bench.shell(upload("orders.csv", "text/csv", `${topic}/records?key=id`))),
    baselineTitle: "DuckDB and kcat",
    baseline: writes(async (bench, topic) => {
      await bench.duckdb("COPY (FROM 'orders.csv') TO 'copy.ndjson' (FORMAT json)");
      await bench.shell(`write_topic ${topic} -l copy.ndjson`);
    }),
  },
  {
    name: "upload-avro",
    title: "Avro upload",
    job: avroUpload,
    baselineTitle: "the NDJSON upload",
    baseline: ndjsonUpload,
  },
  {
    name: "command-produce",
    title: "`vitrine produce`",
    job: writes((bench, topic) => bench.shell(`vitrine produce ${topic} < orders.ndjson > /dev/null`)),
    baselineTitle: "kcat",
    baseline: kcatWrite,
  },
  {
    name: "command-consume",
    title: "`vitrine consume`",
    job: prints(`vitrine consume ${ORDERS} --from-beginning --exit-at-end`),
    baselineTitle: "kcat",
    baseline: prints(`read_topic ${ORDERS}`),
  },
  {
    name: "command-start",
    title: "`vitrine topics list`",
    job: prints(`vitrine topics list | grep -w ${ORDERS}`),
    baselineTitle: "an empty Node program",
    baseline: prints('"$NODE" -p 1'),
    expected: () => 1,
  },
  {
    name: "export",
    title: "Export as NDJSON",
    job: prints(search("order=oldest")),
    baselineTitle: "`kcat -J`",
    baseline: prints(`read_topic ${ORDERS} -J`),
  },
  {
    name: "search-text",
    title: "Search by text",
    job: findsOne((reference) => search(`filter=${reference}`)),
    baselineTitle: "kcat and grep",
    baseline: findsOne((reference) => `read_topic ${ORDERS} | grep -F ${reference}`),
    expected: () => 1,
  },
  {
    name: "search-field",
    title: "Search by field",
    job: prints(search(`filter=${encodeURIComponent(`value.total > ${LARGE_TOTAL}`)}`)),
    baselineTitle: "kcat and DuckDB",
    baseline: inDuckDb(`SELECT * FROM ${ORDERS} WHERE total > ${LARGE_TOTAL}`),
    expected: (orders) => orders.filter(({ total }) => total > LARGE_TOTAL).length,
  },
  {
    name: "latest",
    title: "The first `GET /latest`",
    job: printsOfNewTopic(
      (topic) =>
        `curl -fsS -H 'Accept: application/x-ndjson' "$VITRINE_URL/topics/${topic}/latest" | grep -o '"offset"'`,
    ),
    baselineTitle: "kcat and awk",
    baseline: printsOfNewTopic(
      (topic) => `read_topic ${topic} -K '\\t' | awk -F '\\t' '{ v[$1] = $2 } END { for (k in v) print v[k] }'`,
    ),
    expected: customerCount,
  },
  {
    name: "sql-groups",
    title: "SQL: totals by status",
    job: prints(`vitrine sql --json '${GROUPS}'`),
    baselineTitle: "kcat and DuckDB",
    baseline: inDuckDb(GROUPS),
    expected: () => STATUSES.length,
  },
  {
    name: "sql-top",
    title: "SQL: the top ten customers",
    job: prints(`vitrine sql --json '${TOP}'`),
    baselineTitle: "kcat and DuckDB",
    baseline: inDuckDb(TOP),
    expected: () => TOP_ROWS,
  },
  {
    name: "backup",
    title: "`vitrine backup`",
    job: backsUp('vitrine backup backup --data-dir "$DATA_DIR" > /dev/null'),
    baselineTitle: "cp and sync",
    baseline: backsUp('cp -a "$DATA_DIR" backup && sync --file-system backup'),
    expected: () => 1,
  },
];
