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
/** Records per batch of librdkafka and the Java client, at 16 KiB and at 1 MB. */
const SIZES = [140, 9_000] as const;
const ROUNDS = 7;
const ROUND_MS = 100;
/** The benchmark cycles through this many bytes, so that batches are not in the CPU cache. */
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

/** Text that compresses like typical JSON. */
function recordAt(index: number): RecordToWrite {
  const value = `{"id":${index * 7_919},"user":"u${(index * 31) % 997}","at":${nowMs + index},"state":"${index % 3 ? "open" : "closed"}"}`;
  return { key: null, value: Buffer.from(value.padEnd(RECORD_BYTES, value)), timestampMs: nowMs + (index >> 5) };
}

function batches(recordCount: number, compression: Compression): Uint8Array[] {
  const records = Array.from({ length: recordCount }, (_, index) => recordAt(index));
  const sent = buildBatch(records, { compression });
  return Array.from({ length: Math.ceil(SPREAD_BYTES / (recordCount * RECORD_BYTES)) }, () => {
    // The listener also reads batches into shared memory.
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
  let min = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    const cpu = process.cpuUsage();
    const endMs = performance.now() + ROUND_MS;
    let records = 0;
    for (let at = 0; performance.now() < endMs; at++) {
      run(all[at % all.length]!);
      records += recordCount;
      // Native memory is freed only between event loop turns, as in the validation thread.
      if (at % 8 === 7) await nextTurn();
    }
    const { user, system } = process.cpuUsage(cpu);
    min = Math.min(min, (user + system) / records);
  }
  return min;
}

for (const recordCount of SIZES) {
  console.log(`\n${recordCount} records per batch, CPU seconds per million records:`);
  const print = (what: string, seconds: number) => console.log(`  ${what.padEnd(28)} ${seconds.toFixed(4)}`);
  for (const compression of COMPRESSIONS) {
    const all = batches(recordCount, compression);
    const measure = async (what: string, run: (batch: Uint8Array) => void) =>
      print(`${compression}: ${what}`, await secondsPerMillion(recordCount, all, run));
    if (compression === "none") await measure("CRC only", computeBatchCrc);
    else await measure("decompression only", (batch) => decompress(compression, batch.subarray(BATCH_HEADER_BYTES)));
    await measure("full validation", (batch) => {
      const check = validateProduceBatch(batch, rules);
      if (!check.ok || check.bytes !== batch) throw new Error("a valid batch was rejected or modified");
    });
  }
}
