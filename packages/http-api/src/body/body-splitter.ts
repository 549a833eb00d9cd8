/** The interface for splitting the chunks of a streamed body into records: lines, json-seq items or CSV rows. */
export interface BodySplitter<Piece> {
  /** Returns the pieces that the chunk completes. Throws `ProblemError` if the rest of the body is unreadable. */
  push(chunk: Uint8Array): readonly Piece[] | Promise<readonly Piece[]>;
  /** Call it before `end`. Returns the complete pieces that are held back, which an error in `end` would drop. */
  flush?(): Promise<readonly Piece[]>;
  /** Returns the remaining pieces at the end of the body. Throws like `push`. */
  end(): readonly Piece[] | Promise<readonly Piece[]>;
  /** Set when a record exceeds the size limit, which stops the splitting. */
  readonly overflow: boolean;
  /** A warning for the sender about a body that was accepted. Read it after `end`. */
  readonly warning?: string | null;
}
