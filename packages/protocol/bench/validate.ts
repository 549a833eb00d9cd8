/**
 * Measures the cost of validating produced batches, in CPU seconds per million 100-byte records. Run `node
 * packages/protocol/bench/validate.ts`. Each figure is the minimum of several rounds, so the figures of one run are
 * comparable even on a busy host.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { BATCH_HEADER_BYTES } from "../src/batch.ts";
import { buildBatch, type RecordToWrite } from "../src/records/build.ts";
import { COMPRESSIONS, decompress, type Compression } from "../src/records/compression.ts";
import { computeBatchCrc } from "../src/records/crc32c.ts";
import { validateProduceBatch, type ProduceRules } from "../src/records/validate.ts";

const RECORD_BYTES = 100;
/** What librdkafka and the Java client put into a batch of 16 KiB, and into one of a megabyte. */
const SIZES = [140, 9_000] as const;
const ROUNDS = 7;
const ROUND_MS = 100;
/** So many bytes of batches take turns that none waits in a processor's cache. */
const SPREAD_BYTES = 16 << 20;

const nowMs = Date.now();
const rules: ProduceRules = {
  maxMessageBytes: 1_048_588,
  nowMs,
  timestampAfterMaxMs: 3_600_000,
  timestampBeforeMaxMs: Infinity,
  timestampType: "CreateTime",
  compacted: false,
};

/** Text that packs about as well as JSON does. */
function recordAt(index: number): RecordToWrite {
  const value = `{"id":${index * 7_919},"user":"u${(index * 31) % 997}","at":${nowMs + index},"state":"${index % 3 ? "open" : "closed"}"}`;
  return { key: null, value: Buffer.from(value.padEnd(RECORD_BYTES, value)), timestampMs: nowMs + (index >> 5) };
}

function batches(recordCount: number, compression: Compression): Uint8Array[] {
  const records = Array.from({ length: recordCount }, (_, index) => recordAt(index));
  const sent = buildBatch(records, { compression });
  return Array.from({ length: Math.ceil(SPREAD_BYTES / (recordCount * RECORD_BYTES)) }, () => {
    // Where the listener puts them.
    const batch = new Uint8Array(new SharedArrayBuffer(sent.length));
    batch.set(sent);
    return batch;
  });
}

async function secondsPerMillion(
  recordCount: number,
  all: readonly Uint8Array[],
  run: (batch: Uint8Array) => void,
): Promise<number> {
  for (const batch of all) run(batch);
  await nextTurn();
  let least = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    const cpu = process.cpuUsage();
    const endMs = performance.now() + ROUND_MS;
    let records = 0;
    for (let at = 0; performance.now() < endMs; at++) {
      run(all[at % all.length]!);
      records += recordCount;
      // Native memory is given back between turns only, as it is in the thread that does this.
      if (at % 8 === 7) await nextTurn();
    }
    const { user, system } = process.cpuUsage(cpu);
    least = Math.min(least, (user + system) / records);
  }
  return least;
}

for (const recordCount of SIZES) {
  console.log(`\n${recordCount} records per batch, CPU seconds per million records:`);
  const say = (what: string, seconds: number) => console.log(`  ${what.padEnd(28)} ${seconds.toFixed(4)}`);
  for (const compression of COMPRESSIONS) {
    const all = batches(recordCount, compression);
    const measure = async (what: string, run: (batch: Uint8Array) => void) =>
      say(`${compression}: ${what}`, await secondsPerMillion(recordCount, all, run));
    if (compression === "none") await measure("CRC only", computeBatchCrc);
    else await measure("decompression only", (batch) => decompress(compression, batch.subarray(BATCH_HEADER_BYTES)));
    await measure("full validation", (batch) => {
      const check = validateProduceBatch(batch, rules);
      if (!check.ok || check.bytes !== batch) throw new Error("a valid batch was rejected or modified");
    });
  }
}
