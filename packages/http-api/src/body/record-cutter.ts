/** The interface for splitting the chunks of a streamed body into records: lines, json-seq items or CSV rows. */
export interface RecordCutter<Piece> {
  /** Pieces that the chunk completes. Throws ProblemError when nothing of the rest can be read. */
  push(chunk: Uint8Array): readonly Piece[] | Promise<readonly Piece[]>;
  /** What is left when the body has ended. Throws as `push` does. */
  end(): readonly Piece[] | Promise<readonly Piece[]>;
  /** A record was longer than the limit: nothing after it is cut. */
  readonly overflow: boolean;
  /** Asked when the body has ended: what its sender should know, although nothing of it was refused. */
  readonly remark?: string | null;
}
