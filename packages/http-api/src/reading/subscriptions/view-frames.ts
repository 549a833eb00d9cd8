/** Writes the frames of a connection's views. Those of one tick share a message, which a client applies as a whole. */
import type { ViewMessage, ViewPeer } from "@vitrine/monitoring/live-state";

/** A message of this length is sent without waiting for the tick's other frames, so that backpressure still applies. */
const MESSAGE_LENGTH_MAX = 256 * 1024;

export class ViewFrames implements ViewPeer {
  readonly #send: (text: string) => void;
  #frames: string[] = [];
  #length = 0;
  #isCollecting = false;

  constructor(send: (text: string) => void) {
    this.#send = send;
  }

  /** `head` is the JSON of the subscription's `id` field. */
  write(head: string, messages: readonly ViewMessage[]): void {
    for (const { t, seq, body } of messages) {
      this.#frames.push(`{"t":"${t}",${head},"seq":${seq},${body}}`);
      this.#length += body.length;
    }
    if (!this.#isCollecting || this.#length >= MESSAGE_LENGTH_MAX) this.#flush();
  }

  together(write: () => void): void {
    this.#isCollecting = true;
    try {
      write();
    } finally {
      this.#isCollecting = false;
      this.#flush();
    }
  }

  #flush(): void {
    const frames = this.#frames;
    this.#frames = [];
    this.#length = 0;
    if (frames.length > 0) this.#send(frames.length === 1 ? frames[0]! : `[${frames.join(",")}]`);
  }
}
