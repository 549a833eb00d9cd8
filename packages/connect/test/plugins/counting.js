/** Test connectors that use only the documented API. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";

const counting = {
  name: "Counting",
  version: "1.2.3",
  type: "source",
  doc: "Writes the numbers from 1 up.",
  config: {
    topic: { type: "string", doc: "topic to write to" },
    upTo: { type: "int", doc: "the last number", default: 1_000_000 },
    failAt: { type: "int", doc: "number at which it breaks", default: 0 },
    away: { type: "string", doc: "where this file is, there are no more numbers for now", default: null },
    log: { type: "string", doc: "file in which it notes that it has cleaned up", default: null },
    parts: { type: "string", doc: "file with a task in each line", default: null },
  },
  plan({ parts }, maxTasks, { planAgainAfter }) {
    if (parts === null) return Array.from({ length: maxTasks }, (_, part) => ({ part }));
    planAgainAfter(20);
    return readFileSync(parts, "utf8")
      .trim()
      .split("\n")
      .map((part) => ({ part }));
  },
  async cleanUp({ log, away }, { offsets }) {
    if (log === null) return [];
    if (away !== null && existsSync(away)) throw new Error("the numbers are away");
    const [{ last }] = await offsets([{ part: "0" }]);
    appendFileSync(log, `cleaned up after ${last}\n`);
    return [{ sourcePartition: { part: "0" }, sourceOffset: { last: last + 1_000 } }];
  },
  task(config, { part }) {
    let last = 0;
    return {
      async start({ offsets }) {
        const [before] = await offsets([{ part }]);
        last = before?.last ?? 0;
      },
      async poll(signal) {
        if (last > 0 && config.away !== null && existsSync(config.away)) {
          if (signal.aborted) appendFileSync(config.away, "nobody waits any more\n");
          throw Object.assign(new Error("the numbers are away"), { retriable: true });
        }
        if (last >= config.upTo) {
          await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
          return;
        }
        const records = [];
        for (let count = 0; count < 100 && last < config.upTo; count++) {
          last++;
          if (last === config.failAt)
            throw new Error(`${last} is a number that nobody can write; choose another failAt`);
          records.push({
            topic: config.topic,
            key: { value: `${part}/${last}` },
            value: { value: { number: last } },
            sourcePartition: { part },
            sourceOffset: { last },
          });
        }
        return records;
      },
    };
  },
};

const appending = {
  name: "Appending",
  version: "1.0",
  type: "sink",
  doc: "Writes one line per record to a file.",
  config: {
    file: { type: "string", doc: "the file" },
    refuse: { type: "string", doc: "value that it cannot write", default: null },
    failures: { type: "int", doc: "calls that do not go well at first", default: 0 },
    "commit.failures": { type: "int", doc: "commits that do not go well at first", default: 0 },
  },
  validate: ({ file }) => (file.startsWith("/") ? [] : [{ setting: "file", message: "file must be a whole path" }]),
  task({ file, refuse, failures, "commit.failures": commitFailures }) {
    let report;
    let failed = 0;
    let commitsFailed = 0;
    return {
      start: (context) => void (report = context.report),
      async put(records) {
        const lines = [];
        for (const record of records) {
          const { value, original } = record;
          if (JSON.stringify(value.value) === refuse) await report(record, new Error("the file does not like it"));
          else lines.push(`${original.partition}@${original.offset} ${JSON.stringify(value.value)}\n`);
        }
        if (failed < failures) {
          failed++;
          throw Object.assign(new Error("the file is away"), { retriable: true });
        }
        appendFileSync(file, lines.join(""));
      },
      commit() {
        if (commitsFailed === commitFailures) return;
        commitsFailed++;
        throw Object.assign(new Error("the file is away"), { retriable: true });
      },
    };
  },
};

const holding = {
  name: "Holding",
  version: "1.0",
  type: "sink",
  doc: "Holds records back until it has `size` of them, and ignores offsets that it has seen.",
  config: {
    file: { type: "string", doc: "the file" },
    size: { type: "int", doc: "records of one write", default: 1 },
    away: { type: "string", doc: "while this file exists, the task cannot start", default: null },
  },
  task({ file, size, away }) {
    let held = [];
    let next = 0;
    const write = () => {
      appendFileSync(file, held.map(({ value }) => `${value.value}\n`).join(""));
      held = [];
    };
    return {
      start() {
        if (away !== null && existsSync(away)) throw Object.assign(new Error("the file is away"), { retriable: true });
      },
      open: () => void (next = 0),
      async put(records) {
        for (const record of records.filter(({ original }) => original.offset >= next)) {
          held.push(record);
          next = record.original.offset + 1;
          if (held.length === size) write();
        }
      },
      commit: (offsets) => offsets.map((at) => ({ ...at, offset: held[0]?.original.offset ?? at.offset })),
      close(partitions) {
        if (partitions.some(({ deleted }) => deleted)) write();
        held = [];
      },
    };
  },
};

export default [counting, appending, holding];
