import { CircleCheck } from "lucide-react";
import { memo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { ROWS_MAX } from "./result-rows.ts";
import { type Block, blocksOf, type Entity } from "./statement-blocks.ts";

/** The result of a statement that is not a query. */
export const StatementResult = memo(function StatementResult({ entity }: { entity: Entity }) {
  const blocks = blocksOf(entity);
  const message = blocks.length === 1 && blocks[0]?.kind === "message" ? blocks[0].text : null;
  return (
    <div className="flex flex-col gap-2 border-b border-line px-4 py-2 last:border-b-0" data-testid="sql-statement">
      <div className="flex flex-wrap items-center gap-x-4">
        <h3 className="flex min-w-48 flex-1 items-center gap-1.5 text-xs text-ink-2">
          <CircleCheck role="img" aria-label="Succeeded" size={14} className="shrink-0 text-good" />
          <code className="truncate">{entity.statementText.slice(0, 300)}</code>
        </h3>
        {message !== null && <p className="wrap-anywhere">{message}</p>}
      </div>
      {message === null && blocks.map((block, index) => <BlockView key={index} block={block} />)}
    </div>
  );
});

function BlockView({ block }: { block: Block }) {
  if (block.kind === "message") return <p className="wrap-anywhere">{block.text}</p>;
  if (block.kind === "facts")
    return (
      <dl className="flex flex-wrap gap-x-6 gap-y-2">
        {block.facts.map(([label, value]) => (
          <div key={label}>
            <dt className="text-xs text-ink-3">{label}</dt>
            <dd className="font-medium wrap-anywhere">{value}</dd>
          </div>
        ))}
      </dl>
    );
  return (
    <figure className="min-w-0">
      <figcaption className="mb-1 text-xs font-medium wrap-anywhere text-ink-3">
        {block.title}
        {block.kind === "table" && block.rows.length > ROWS_MAX && ` (the first ${formatInteger(ROWS_MAX)})`}
      </figcaption>
      <div
        tabIndex={0}
        role="group"
        aria-label={block.title}
        className="max-h-96 overflow-auto rounded-md border border-line"
      >
        {block.kind === "code" ? (
          <pre className="w-fit min-w-full bg-ground px-3 py-2 text-xs">{block.text}</pre>
        ) : (
          <table className="w-full text-left">
            <thead className="sticky top-0 bg-raised text-xs text-ink-3">
              <tr>
                {block.headers.map((header) => (
                  <th key={header} className="px-3 py-1.5 font-medium whitespace-nowrap">
                    {header}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {block.rows.slice(0, ROWS_MAX).map((row, index) => (
                <tr key={index} className="border-t border-line align-top">
                  {row.map((text, column) => (
                    <td key={column} className="px-3 py-1 whitespace-pre-wrap first:font-medium">
                      {text}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        )}
      </div>
    </figure>
  );
}
