/** The message indexes before a value: the position of its type in the file, from the outermost message in (SR55). */
import type { DescFile, DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";

const INDEXES_MAX = 100;
const FIRST_MESSAGE = Uint8Array.of(0);

interface IndexedValue {
  /** The type when map entries are counted, then the type when they are not, if that is another one. */
  readonly types: readonly DescMessage[];
  readonly payload: Uint8Array;
}

export function readIndexes(file: DescFile, bytes: Uint8Array): IndexedValue {
  if (bytes[0] === 0) return { types: file.messages.slice(0, 1), payload: bytes.subarray(1) };
  const reader = new BinaryReader(bytes);
  const count = bytes.length === 0 ? -1 : reader.sint32();
  if (count < 0 || count > INDEXES_MAX) return { types: [], payload: bytes };
  const [first = 0, ...inner] = Array.from({ length: count }, () => reader.sint32());
  let counted = file.messages[first];
  let skipped = counted;
  for (const index of inner) {
    const proto = counted?.proto.nestedType[index];
    counted = counted?.nestedMessages.find((nested) => nested.proto === proto);
    skipped = skipped?.nestedMessages[index];
  }
  const types = (counted === skipped ? [counted] : [counted, skipped]).filter((type) => type !== undefined);
  return { types, payload: bytes.subarray(reader.pos) };
}

export function writeIndexes(message: DescMessage): Uint8Array {
  // The first message of a file is abbreviated to an empty list.
  if (message === message.file.messages[0]) return FIRST_MESSAGE;
  const path: number[] = [];
  for (let at: DescMessage | undefined = message; at !== undefined; at = at.parent)
    path.unshift((at.parent?.proto.nestedType ?? at.file.proto.messageType).indexOf(at.proto));
  const writer = new BinaryWriter();
  for (const number of [path.length, ...path]) writer.sint32(number);
  return writer.finish();
}
