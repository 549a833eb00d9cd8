/** ACLs or grants as text, one per line. */
export function RuleList({ label, rules, testId }: { label: string; rules: readonly string[]; testId: string }) {
  if (rules.length === 0) return null;
  return (
    <figure className="m-0 min-w-0">
      <figcaption className="mb-1 text-xs font-medium text-ink-3">{label}</figcaption>
      <ul className="rounded-md border border-line bg-ground px-3 py-2 text-xs leading-5" data-testid={testId}>
        {rules.map((rule) => (
          <li key={rule} className="mono wrap-anywhere">
            {rule}
          </li>
        ))}
      </ul>
    </figure>
  );
}
