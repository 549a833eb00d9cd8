type Value = string | number;

/** The options of a select: values that are their own labels, or pairs of value and label. */
export function Options({ of }: { of: Iterable<Value | readonly [value: Value, label: string]> }) {
  return Array.from(of, (option) => {
    const [value, label] = typeof option === "object" ? option : [option, option];
    return (
      <option key={value} value={value}>
        {label}
      </option>
    );
  });
}
