/** Converters do not declare their settings, so this records which settings a converter reads. */
export class TrackedSettings extends Map<string, string> {
  readonly accessed = new Set<string>();

  override get(name: string): string | undefined {
    this.accessed.add(name);
    return super.get(name);
  }

  override has(name: string): boolean {
    this.accessed.add(name);
    return super.has(name);
  }

  /** Iterating counts as reading every setting. */
  override entries(): MapIterator<[string, string]> {
    for (const name of super.keys()) this.accessed.add(name);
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
