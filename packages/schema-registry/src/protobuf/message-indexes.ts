/** Which message of a schema a value is: before its bytes, as numbers from the outermost message inwards. The first one is a single zero. */
import type { DescFile, DescMessage } from "@bufbuild/protobuf";

/** null: the bytes name no message of the file. */
export function readIndexes(
  file: DescFile,
  bytes: Uint8Array,
): { readonly message: DescMessage; readonly at: number } | null {
  let at = 0;
  const next = (): number => {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = bytes[at++];
      if (byte === undefined) return -1;
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
    }
    return -1;
  };
  const count = next();
  let message: DescMessage | undefined = count === 0 ? file.messages[0] : undefined;
  let scope: readonly DescMessage[] = file.messages;
  for (let left = count; left > 0; left--) {
    message = messagesIn(scope)[next()];
    if (message === undefined) return null;
    scope = message.nestedMessages;
  }
  return message === undefined ? null : { message, at };
}

/** A message of the file by its full name, with the bytes that select it; null: the file has no such message. */
export function findMessage(
  file: DescFile,
  name: string | null,
): { readonly message: DescMessage; readonly indexes: Uint8Array } | null {
  const path: number[] = [];
  for (let scope = messagesIn(file.messages); name !== null;) {
    const at = scope.findIndex(({ typeName }) => `${name}.`.startsWith(`${typeName}.`));
    const message = scope[at];
    if (message === undefined) break;
    path.push(at);
    if (message.typeName === name) {
      const isFirst = path.length === 1 && at === 0;
      return { message, indexes: Uint8Array.from(isFirst ? [0] : [path.length, ...path].flatMap(zigzag)) };
    }
    scope = messagesIn(message.nestedMessages);
  }
  return null;
}

function zigzag(index: number): number[] {
  const bytes: number[] = [];
  let left = index * 2;
  for (; left > 0x7f; left >>>= 7) bytes.push((left & 0x7f) | 0x80);
  return [...bytes, left];
}

/** Entries of maps are no messages to a schema. */
function messagesIn(scope: readonly DescMessage[]): readonly DescMessage[] {
  return scope.filter(({ proto }) => !proto.options?.mapEntry);
}
