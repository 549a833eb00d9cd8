import { Fragment, useMemo } from "react";
import { shortName } from "../format/short-name.ts";

const NAME_LENGTH_MAX = 30;

/** A name that may break after dots and underscores. A long one keeps the words that distinguish it `among` others. */
export function ShortName({
  name,
  among,
  lengthMax = NAME_LENGTH_MAX,
}: {
  name: string;
  among: readonly string[];
  lengthMax?: number;
}) {
  const parts = useMemo(() => shortName(name, among, lengthMax).split(/(?<=[._])/), [name, among, lengthMax]);
  return parts.map((part, index) => (
    <Fragment key={index}>
      {part}
      <wbr />
    </Fragment>
  ));
}
