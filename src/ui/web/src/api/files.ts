// SPDX-License-Identifier: Apache-2.0
/** Snapshot downloads and uploads. The files are large, so downloads are streamed where possible and uploads report progress. */
import { ApiError, responseErrorMessage, headersFor } from './client';
import { parseJson } from './json';
import { apiKey } from './apiKey';
import { apiPrefix } from './prefix';
import type { ApiRequest } from './request';

type SaveAs = (options: { suggestedName: string }) => Promise<{ createWritable: () => Promise<WritableStream<Uint8Array>> }>;

/**
 * Downloads a file. Without an API key, a plain link is enough. A link cannot send the `api-key` header, so with a key the UI fetches the file and
 * streams it to disk if the browser supports that.
 */
export async function download(path: string, name: string): Promise<void> {
  if (apiKey() === '') return save(apiPrefix + path, name);
  const saveAs = (window as { showSaveFilePicker?: SaveAs }).showSaveFilePicker;
  const file = saveAs && (await saveAs({ suggestedName: name }).catch(() => null));
  if (file === null) return; // The user cancelled the file picker.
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

/** Uploads a file as the multipart field `snapshot` and resolves to the JSON response. `onProgress` receives the fraction that has been sent. */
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
    return undefined; // The body may be the HTML error page of a reverse proxy.
  }
}
