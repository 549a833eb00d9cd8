/** Creates a value at the first call. Concurrent callers share one attempt. After a failure, the next one retries. */
export class OnDemand<Value> {
  value: Value | undefined;
  readonly load: () => Promise<Value>;

  constructor(create: () => Promise<Value>) {
    let attempt: Promise<Value> | null = null;
    const createAndStore = async () => (this.value = await create());
    this.load = async () => this.value ?? (attempt ??= createAndStore().finally(() => (attempt = null)));
  }
}
