import { acceptCompletion, autocompletion, type CompletionContext } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, isolateHistory } from "@codemirror/commands";
import { setDiagnostics } from "@codemirror/lint";
import { type EditorState, type Extension, Prec } from "@codemirror/state";
import { Decoration, EditorView, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { type Ref, type RefObject, useEffect, useImperativeHandle, useLayoutEffect, useRef } from "react";
import type { ScriptError } from "./catalog.ts";
import { type CompletionNames, completionsAt } from "./completion.ts";
import { editorTheme } from "./editor-theme.ts";
import { highlights, textToRun, tokenEnd } from "./script-text.ts";

/** Highlighting and completion read the whole script at each keystroke, so they are off for longer ones. */
const ANALYZED_CHARS_MAX = 100_000;

export interface EditorHandle {
  textToRun(): string;
  /** Replaces the script, as one step that can be undone. */
  load(script: string): void;
  insert(text: string): void;
  moveTo(offset: number): void;
}

interface EditorProps {
  ref: Ref<EditorHandle>;
  initialScript: string;
  names: CompletionNames;
  errors: readonly ScriptError[];
  onChange: (script: string) => void;
  onRun: () => void;
}

/** Tab accepts a completion and otherwise leaves the editor, so it does not trap the focus. */
export function SqlEditor(props: EditorProps) {
  const parentRef = useRef<HTMLDivElement>(null);
  const viewRef = useRef<EditorView>(null);
  const latest = useRef(props);
  latest.current = props;
  useLayoutEffect(() => {
    const view = new EditorView({
      parent: parentRef.current!,
      doc: latest.current.initialScript,
      extensions: extensionsFor(latest),
    });
    viewRef.current = view;
    return () => view.destroy();
  }, []);
  useImperativeHandle(props.ref, () => handleOf(viewRef.current!), []);
  useEffect(() => showErrors(viewRef.current!, props.errors), [props.errors]);
  return <div ref={parentRef} data-testid="sql-editor" />;
}

function handleOf(view: EditorView): EditorHandle {
  return {
    textToRun: () => textToRun(view.state.doc.toString(), view.state.selection.main.from, view.state.selection.main.to),
    load(script) {
      const insert = view.state.toText(script);
      const changes = { from: 0, to: view.state.doc.length, insert };
      view.dispatch({ changes, selection: { anchor: insert.length }, annotations: isolateHistory.of("full") });
    },
    insert(text) {
      view.dispatch(view.state.replaceSelection(text), { scrollIntoView: true });
      view.focus();
    },
    moveTo(offset) {
      view.dispatch({ selection: { anchor: Math.min(offset, view.state.doc.length) }, scrollIntoView: true });
      view.focus();
    },
  };
}

function showErrors(view: EditorView, errors: readonly ScriptError[]): void {
  const script = view.state.doc.toString();
  const diagnostics = errors.map(({ offset, message }) => {
    const from = Math.min(offset, script.length);
    return { from, to: tokenEnd(script, from), message, severity: "error" as const };
  });
  view.dispatch(setDiagnostics(view.state, diagnostics));
}

const highlighting = EditorView.decorations.compute(["doc"], ({ doc }: EditorState) => {
  const ranges = doc.length > ANALYZED_CHARS_MAX ? [] : highlights(doc.toString());
  return Decoration.set(
    ranges.map(({ from, to, style }) => Decoration.mark({ class: `sql-${style}` }).range(from, to)),
  );
});

function extensionsFor(props: RefObject<EditorProps>): Extension {
  const complete = (context: CompletionContext) => {
    const { state, pos, explicit } = context;
    const isWanted = explicit || context.matchBefore(/[\w.`-]|\b(?:from|join) /i) !== null;
    if (!isWanted || state.doc.length > ANALYZED_CHARS_MAX) return null;
    return completionsAt(state.doc.toString(), pos, props.current.names).then((result) => {
      // A complete word needs no suggestions, and Enter after it must start a new line.
      const typed = state.sliceDoc(result?.from ?? pos, pos).toUpperCase();
      const isComplete = result?.options.some(({ label, apply = label }) => apply === typed) === true;
      return isComplete && !explicit ? null : result;
    });
  };
  const run = () => {
    props.current.onRun();
    return true;
  };
  return [
    Prec.highest(
      keymap.of([
        { key: "Ctrl-Enter", run },
        { key: "Meta-Enter", run },
        { key: "Tab", run: acceptCompletion },
      ]),
    ),
    keymap.of([...defaultKeymap, ...historyKeymap]),
    history(),
    lineNumbers(),
    highlighting,
    autocompletion({ override: [complete], icons: false }),
    placeholder("SELECT * FROM a stream, table or topic EMIT CHANGES;"),
    editorTheme,
    EditorView.lineWrapping,
    EditorView.contentAttributes.of({ "aria-label": "SQL editor", tabindex: "0" }),
    EditorView.updateListener.of(({ docChanged, state }) => {
      if (docChanged) props.current.onChange(state.doc.toString());
    }),
  ];
}
