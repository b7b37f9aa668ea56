// SPDX-License-Identifier: Apache-2.0
/** A JSON editor with autocompletion for request bodies. CodeMirror is loaded on first use. */
import { useEffect, useRef, useState } from 'react';
import type { EditorView } from '@codemirror/view';

interface Props {
  label: string;
  value: string;
  onChange: (text: string) => void;
  /** The route whose body schema drives autocompletion, such as `POST /collections/books/points/query`. */
  request?: string;
  /** The payload fields to suggest wherever the body expects a field name. */
  fields?: readonly string[];
  hint?: string;
  /** Called on Ctrl+Enter. */
  onRun?: () => void;
  /** The minimum height as a CSS length. The editor grows with its text. */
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

  // Apply changes to `value` that did not come from the editor, such as edits in the query form.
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
