import { Fragment } from "react";

const NAME_LENGTH_MAX = 32;

/** A name that may break after dots and underscores. A long one loses its middle: related names share a prefix. */
export function ShortName({ name }: { name: string }) {
  const parts =
    name.length > NAME_LENGTH_MAX ? [`${name.slice(0, 14)}\u2026`, name.slice(-16)] : name.split(/(?<=[._])/);
  return parts.map((part, index) => (
    <Fragment key={index}>
      {part}
      <wbr />
    </Fragment>
  ));
}
