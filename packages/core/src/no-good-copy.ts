/** The error message for readers of damaged offsets that no replica can serve. `upTo` is exclusive. */
export function describeNoGoodCopy(
  topic: string,
  partition: number,
  { from, upTo }: { readonly from: number; readonly upTo: number },
): string {
  const offsets = upTo - from === 1 ? `offset ${from}` : `offsets ${from} to ${upTo - 1}`;
  return (
    `${topic}-${partition} is damaged at ${offsets}, and no running replica has a good copy. Start any stopped ` +
    `replica, restore the data file, or run \`vitrine topics accept-loss ${topic} --partition ${partition}\``
  );
}
