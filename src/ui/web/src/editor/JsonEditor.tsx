// SPDX-License-Identifier: Apache-2.0
/** An editor for JSON with completion for the body of a request. The editor itself is loaded when it is first shown. */
import { useEffect, useRef, useState } from 'react';
import type { EditorView } from '@codemirror/view';

interface Props {
  label: string;
  value: string;
  onChange: (text: string) => void;
  /** Whose body it is, such as `POST /collections/books/points/query`; fields are offered by it. */
  request?: string;
  /** Fields of the payload, offered where a filter names one. */
  fields?: readonly string[];
  hint?: string;
  /** By Ctrl+Enter. */
  onRun?: () => void;
  /** A CSS height; by default it grows with its text. */
  minHeight?: string;
}

export function JsonEditor(props: Props) {
  const container = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const latest = useRef(props);
  latest.current = props;
  const [isLoaded, setLoaded] = useState(false);

  useEffect(() => {
    let isMounted = true;
    void import('./editor').then(({ createEditor, completeBody }) => {
      if (!isMounted || !container.current) return;
      const { value, label, hint } = latest.current;
      view.current = createEditor({
        parent: container.current, text: value, label, hint,
        onChange: (text) => latest.current.onChange(text),
        onRun: () => latest.current.onRun?.(),
        complete: (context) => {
          const [method = '', path = ''] = (latest.current.request ?? '').split(' ');
          return completeBody(context, method, path, 0, { collections: [], fields: () => latest.current.fields ?? [] });
        },
      });
      setLoaded(true);
    });
    return () => {
      isMounted = false;
      view.current?.destroy();
      view.current = null;
    };
  }, []);

  // Set from outside, such as by an example that was chosen.
  useEffect(() => {
    const editor = view.current;
    if (!editor || editor.state.doc.toString() === props.value) return;
    editor.dispatch({ changes: { from: 0, to: editor.state.doc.length, insert: props.value } });
  }, [props.value, isLoaded]);

  return (
    <div ref={container} className="editor" style={{ minHeight: props.minHeight }}>
      {!isLoaded && <pre className="editor-text">{props.value}</pre>}
    </div>
  );
}
