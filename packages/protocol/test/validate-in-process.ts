/**
 * Validates the batch on standard input by the rules in the first argument, and prints the error and the growth of the
 * resident memory. Test files are threads of one process, so they cannot measure that themselves.
 */
import { readFileSync } from "node:fs";
import { type ProduceRules, validateProduceBatch } from "../src/records/validate.ts";

const batch = readFileSync(0);
const beforeBytes = process.memoryUsage().rss;
const check = validateProduceBatch(batch, JSON.parse(process.argv[2]!) as ProduceRules);
const grownBytes = process.memoryUsage().rss - beforeBytes;
console.log(JSON.stringify({ error: check.ok ? null : check.error, grownBytes }));
