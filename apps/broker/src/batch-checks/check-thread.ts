/** Entry point of a batch validation thread. */
import { parentPort } from "node:worker_threads";
import { collectPeriodically } from "@vitrine/log-sqlite/shared-garbage";
import { buildDeadLetterBatch, type ProduceCheck, validateProduceBatch } from "@vitrine/protocol/produce-check";
import {
  type AnsweredCheck,
  type AskedCheck,
  type DeadLetterRequest,
  type DeadLetterResponse,
  unchecked,
} from "./messages.ts";

/** Results are batched for at most this long, because one message costs less than many. */
const ANSWER_AFTER_MS = 0.5;

const port = parentPort!;

collectPeriodically();

port.on("message", (asked: readonly AskedCheck[] | DeadLetterRequest) => {
  if ("spec" in asked) return port.postMessage(deadLettersOf(asked));
  let answers: AnsweredCheck[] = [];
  let moved: ArrayBuffer[] = [];
  let postedMs = performance.now();
  const post = () => {
    port.postMessage(answers, moved);
    answers = [];
    moved = [];
    postedMs = performance.now();
  };
  for (const question of asked) {
    const records = new Uint8Array(question.memory, question.at, question.length);
    const check = checkOf(records, question);
    const schemaIds = check.ok ? check.schemaIds : undefined;
    answers.push({
      id: question.id,
      check: check.ok && check.bytes === records ? "kept" : check,
      ...(schemaIds === undefined ? {} : { schemaIds }),
    });
    // A rewritten batch is transferred instead of copied.
    if (check.ok && check.bytes.buffer instanceof ArrayBuffer) moved.push(check.bytes.buffer);
    if (performance.now() - postedMs > ANSWER_AFTER_MS) post();
  }
  if (answers.length > 0) post();
});

/** An exception fails only the batch that caused it, not the others in the same message. */
function checkOf(records: Uint8Array, { rules }: AskedCheck): ProduceCheck {
  try {
    return validateProduceBatch(records, rules);
  } catch (error) {
    return unchecked(String(error));
  }
}

function deadLettersOf({ id, source, spec }: DeadLetterRequest): DeadLetterResponse {
  try {
    return { id, result: buildDeadLetterBatch(source, spec) };
  } catch (error) {
    return { id, result: String(error) };
  }
}
