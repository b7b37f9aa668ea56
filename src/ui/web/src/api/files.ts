// SPDX-License-Identifier: Apache-2.0
/** Files of the server: large, so they are neither kept in memory nor sent without a word on how far they are. */
import { ApiError, responseErrorMessage, headersFor } from './client';
import { parseJson } from './json';
import { apiKey } from './apiKey';
import { apiPrefix } from './prefix';
import type { ApiRequest } from './request';

type SaveAs = (options: { suggestedName: string }) => Promise<{ createWritable: () => Promise<WritableStream<Uint8Array>> }>;

/** Without a key the browser does it all. A link carries no key, so with one the page takes the file itself, straight to the disk where it can. */
export async function download(path: string, name: string): Promise<void> {
  if (apiKey() === '') return save(apiPrefix + path, name);
  const saveAs = (window as { showSaveFilePicker?: SaveAs }).showSaveFilePicker;
  const file = saveAs && (await saveAs({ suggestedName: name }).catch(() => null));
  if (file === null) return; // the user closed the dialog
  const request: ApiRequest = { method: 'GET', path };
  const response = await fetch(apiPrefix + path, { headers: headersFor(request) });
  if (!response.ok || !response.body) throw new ApiError(responseErrorMessage({ status: response.status, text: await response.text(), json: undefined }), response.status);
  if (file) return response.body.pipeTo(await file.createWritable());
  const url = URL.createObjectURL(await response.blob());
  save(url, name);
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

function save(url: string, name: string): void {
  const link = document.createElement('a');
  link.href = url;
  link.download = name;
  document.body.append(link);
  link.click();
  link.remove();
}

/** Sends a file as part `snapshot`; `onProgress` gets the share that is sent. Resolves to the JSON of the response. */
export function upload(path: string, file: File, onProgress: (fraction: number) => void, signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const xhr = new XMLHttpRequest();
    xhr.open('POST', apiPrefix + path);
    if (apiKey() !== '') xhr.setRequestHeader('api-key', apiKey());
    xhr.upload.onprogress = (event) => event.lengthComputable && onProgress(event.loaded / event.total);
    xhr.onerror = () => reject(new ApiError('The upload failed because the connection to the server was lost.', 0));
    xhr.onabort = () => reject(new ApiError('The upload was cancelled.', 0));
    xhr.onload = () => {
      const text = xhr.responseText;
      if (xhr.status < 300) resolve(tryParseJson(text));
      else reject(new ApiError(responseErrorMessage({ status: xhr.status, text, json: tryParseJson(text) }), xhr.status));
    };
    signal.addEventListener('abort', () => xhr.abort());
    const form = new FormData();
    form.append('snapshot', file);
    xhr.send(form);
  });
}

function tryParseJson(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined; // a proxy's page
  }
}
