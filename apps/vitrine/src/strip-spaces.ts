/**
 * Removes indentation and the spaces around punctuation from built JavaScript, which are a sixth of its size. The
 * minifier can only remove them together with the line breaks, which stack traces need.
 */
import { minifySync, parseSync, Visitor } from "rolldown/utils";

/** The space after `class` stays, because a bundled library recognizes classes by their source text. */
const AROUND_PUNCTUATION = /(?<=[\n,;:(){}[\]=?&|])[ \t]+|(?<!\bclass)[ \t]+(?=[,;:(){}[\]=?&|])/;
/** Only next to a name or a number, because two operators could merge, as in `a - -b`. */
const AROUND_OPERATORS = /(?<=[\w$]) (?=[-+*%<>!^])|(?<=[-+*%<>^]) (?=[\w$])/;
const OPTIONAL_SPACES = new RegExp(`${AROUND_PUNCTUATION.source}|${AROUND_OPERATORS.source}`, "g");
/** The bundler precedes each module with its path. The name of a dependency is enough to find the file. */
const INSTALL_DIRECTORY = /^\/\/ \S*node_modules\//gm;
/** None of these can continue the statement on the line before. */
const IMPLIED_SEMICOLON = /;\n(?:\}|(?:const|let|var|if|for|return|throw|function)\b)/y;

/** Keeps every name and line number. Throws if the result is a different program. */
export function stripSpaces(fileName: string, code: string): string {
  const strip = (text: string) => text.replaceAll(OPTIONAL_SPACES, "").replaceAll(INSTALL_DIRECTORY, "// ");
  let stripped = "";
  let position = 0;
  for (const { start, end } of literalsOf(fileName, code)) {
    stripped += strip(code.slice(position, start)) + code.slice(start, end);
    position = end;
  }
  stripped += strip(code.slice(position));
  if (normalize(fileName, stripped) !== normalize(fileName, code))
    throw new Error(`Removing spaces changed the meaning of ${fileName}; correct OPTIONAL_SPACES in strip-spaces.ts`);
  return stripped;
}

/** Removes the semicolons that the parser inserts again. Call it after `stripSpaces`, whose guarantees it shares. */
export function stripSemicolons(fileName: string, code: string): string {
  const ends: number[] = [];
  const add = ({ end }: Span) => {
    IMPLIED_SEMICOLON.lastIndex = end - 1;
    if (IMPLIED_SEMICOLON.test(code)) ends.push(end);
  };
  const statements = { ExpressionStatement: add, ReturnStatement: add, ThrowStatement: add, VariableDeclaration: add };
  new Visitor(statements).visit(parseSync(fileName, code).program);
  ends.sort((a, b) => a - b);
  const stripped = [...ends, Infinity].map((end, at) => code.slice(ends[at - 1] ?? 0, end - 1)).join("");
  if (normalize(fileName, stripped) !== normalize(fileName, code))
    throw new Error(`Removing semicolons changed the meaning of ${fileName}; correct IMPLIED_SEMICOLON`);
  return stripped;
}

interface Span {
  readonly start: number;
  readonly end: number;
}

/** Strings, regular expressions and the text of templates, in source order. */
function literalsOf(fileName: string, code: string): readonly Span[] {
  const spans: Span[] = [];
  const add = (span: Span) => void spans.push(span);
  new Visitor({ Literal: add, TemplateElement: add }).visit(parseSync(fileName, code).program);
  return spans.toSorted((a, b) => a.start - b.start);
}

function normalize(fileName: string, code: string): string {
  const result = minifySync(fileName, code, { compress: false, mangle: false });
  if (result.errors.length > 0) throw new Error(`${fileName} is not valid JavaScript: ${result.errors[0]?.message}`);
  return result.code;
}
