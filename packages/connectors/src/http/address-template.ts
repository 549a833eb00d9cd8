/**
 * URL templates with placeholders, such as `https://shop/orders/${key}`. A value is encoded so that it stays one URL
 * component, whatever it contains.
 */

export function fillAddress(template: string, value: (name: string) => string | Uint8Array): string {
  const queryAt = template.indexOf("?");
  return template.replaceAll(/\$\{([\w.]+)\}/g, (_place, name: string, at: number) => {
    const given = value(name);
    const text = typeof given === "string" ? given : Buffer.from(given).toString("latin1");
    // Empty and dot segments change the path, even when encoded.
    if ((queryAt === -1 || at < queryAt) && /^\.{0,2}$/.test(text))
      throw new Error(`the ${name} ${JSON.stringify(text)} is not a valid URL path segment`);
    if (typeof given === "string") return encodeURIComponent(text);
    return text.replaceAll(/[^\w.!~*'()-]/g, (byte) => `%${Buffer.from(byte, "latin1").toString("hex").toUpperCase()}`);
  });
}
