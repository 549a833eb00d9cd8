/** Content negotiation by the Accept header. */

interface Range {
  readonly type: string;
  readonly quality: number;
}

/**
 * One of `offered`, of which the first is the default; undefined if none is acceptable. A type named in the header
 * takes precedence, then `override`, then the header's wildcards.
 */
export function acceptedType<Type extends string>(
  header: string | undefined,
  offered: readonly Type[],
  override?: string,
): Type | undefined {
  const ranges = parseAccept(header ?? "*/*");
  const isWildcard = (range: Range) => range.type.endsWith("/*");
  const named = ranges.filter((range) => !isWildcard(range));
  const others = override === undefined ? ranges.filter(isWildcard) : parseAccept(override);
  const allowed = offered.filter((offer) => !named.some(({ type, quality }) => type === offer && quality === 0));
  return best(named, offered) ?? best(others, override === undefined ? allowed : offered);
}

function parseAccept(header: string): Range[] {
  return header
    .toLowerCase()
    .split(",")
    .slice(0, 32)
    .map((part) => {
      const [type, ...parameters] = part.split(";").map((piece) => piece.trim());
      const q = parameters.map((piece) => /^q=([\d.]+)$/.exec(piece)?.[1]).find((value) => value !== undefined);
      return { type: type ?? "", quality: q === undefined ? 1 : Number(q) };
    })
    .filter((range) => range.type !== "" && range.quality >= 0)
    .toSorted((a, b) => b.quality - a.quality);
}

function best<Type extends string>(ranges: readonly Range[], offered: readonly Type[]): Type | undefined {
  for (const { type } of ranges.filter(({ quality }) => quality > 0)) {
    const found = offered.find(
      (offer) => type === "*/*" || offer === type || (type.endsWith("/*") && offer.startsWith(type.slice(0, -1))),
    );
    if (found !== undefined) return found;
  }
  return undefined;
}
