/** One measurement of `pnpm bench node-clients`, in its own process. Takes a `ClientRun` and prints a `ClientRate`. */
import { randomBytes, randomUUID } from "node:crypto";
import { type ClientDriver, type ClientName, DRIVERS } from "./node-client-drivers.ts";

export interface ClientRun {
  readonly client: ClientName;
  readonly workload: "produce" | "consume";
  readonly bootstrapServers: string;
  readonly topic: string;
  readonly valueBytes: number;
  readonly recordsPerCall: number;
  readonly concurrentCalls: number;
  /** Processed before the clock starts, so that connecting, joining and compiling are not measured. */
  readonly warmUpRecords: number;
  readonly records: number;
}

export interface ClientRate {
  readonly perSecond: number;
  readonly perCpuSecond: number;
}

/** Returns a function that gives the rate of this many records since the call. */
function startClock(): (records: number) => ClientRate {
  const startedMs = performance.now();
  const cpuBefore = process.cpuUsage();
  return (records) => {
    const { user, system } = process.cpuUsage(cpuBefore);
    return {
      perSecond: (records * 1_000) / (performance.now() - startedMs),
      perCpuSecond: (records * 1e6) / (user + system),
    };
  };
}

async function produce(driver: ClientDriver, run: ClientRun): Promise<ClientRate> {
  const keys = Array.from({ length: 1_009 }, (_, index) => Buffer.from(`key-${index}`));
  const value = randomBytes(run.valueBytes);
  let created = 0;
  const nextRecord = () => ({ topic: run.topic, key: keys[created++ % keys.length]!, value });
  const produceUntil = (total: number) =>
    Promise.all(
      Array.from({ length: run.concurrentCalls }, async () => {
        while (created < total) await driver.produce(Array.from({ length: run.recordsPerCall }, nextRecord));
      }),
    );
  await produceUntil(run.warmUpRecords);
  const rateOf = startClock();
  await produceUntil(run.warmUpRecords + run.records);
  return rateOf(run.records);
}

function consume(driver: ClientDriver, run: ClientRun): Promise<ClientRate> {
  const { promise, resolve, reject } = Promise.withResolvers<ClientRate>();
  let rateOf = startClock();
  let received = 0;
  const onValue = (value: Uint8Array | null) => {
    if (value?.length !== run.valueBytes) reject(new Error(`received a value of ${value?.length} bytes`));
    if (++received === run.warmUpRecords) rateOf = startClock();
    else if (received === run.warmUpRecords + run.records) resolve(rateOf(run.records));
  };
  driver.consume(run.topic, randomUUID(), onValue).catch(reject);
  return promise;
}

const run = JSON.parse(process.argv[2]!) as ClientRun;
const driver = await DRIVERS[run.client](run.bootstrapServers.split(","));
console.log(JSON.stringify(await (run.workload === "produce" ? produce : consume)(driver, run)));
process.exit(0);
