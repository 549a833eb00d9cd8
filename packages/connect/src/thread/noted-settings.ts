/** Converters do not declare their settings, so this records which settings a converter reads. */
export class NotedSettings extends Map<string, string> {
  readonly asked = new Set<string>();

  override get(name: string): string | undefined {
    this.asked.add(name);
    return super.get(name);
  }

  override has(name: string): boolean {
    this.asked.add(name);
    return super.has(name);
  }

  /** Whoever looks through them may go by any. */
  override entries(): MapIterator<[string, string]> {
    for (const name of super.keys()) this.asked.add(name);
    return super.entries();
  }

  override [Symbol.iterator](): MapIterator<[string, string]> {
    return this.entries();
  }

  override keys(): MapIterator<string> {
    this.entries();
    return super.keys();
  }

  override forEach(use: (text: string, name: string, settings: Map<string, string>) => void): void {
    this.entries();
    super.forEach(use);
  }
}
