interface DropReason {
  readonly label: string;
  readonly explanation: string;
}

const reasons: ReadonlyMap<string, DropReason> = new Map(
  Object.entries({
    late: {
      label: "Late",
      explanation:
        "The record arrived after its window and grace period had ended, measured in stream time. Increase the " +
        "grace period, or check the record timestamps. If a clock was set back, process the input again.",
    },
    null_key: {
      label: "Null key",
      explanation:
        "This operator needs a key, and the record had none. Produce records with keys, or set one with selectKey.",
    },
    null_value: {
      label: "Null value",
      explanation: "This operator needs a value, and the record had none. Aggregations and joins skip such records.",
    },
    unreadable: {
      label: "Unreadable",
      explanation:
        "The record could not be deserialized, or its timestamp could not be extracted, so it was skipped or sent to the dead-letter topic. Check that the serdes match the topic's data.",
    },
    no_join_match: {
      label: "No join match",
      explanation:
        "The other side of the join had no matching record at that time. Check that both sides use the same keys and partitioner, or use leftJoin to keep such records.",
    },
    invalid_timestamp: {
      label: "Invalid timestamp",
      explanation: "The timestamp extractor returned a negative number for the record.",
    },
    error: {
      label: "Error",
      explanation:
        "Processing or producing the record failed, so it was skipped or sent to the dead-letter topic. The application's log has the error.",
    },
  }),
);

export function dropReason(reason: string): DropReason {
  return reasons.get(reason) ?? { label: reason, explanation: "The operator reported this reason." };
}
