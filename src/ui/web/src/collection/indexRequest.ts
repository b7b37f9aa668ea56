// SPDX-License-Identifier: Apache-2.0
/** Builds the request that creates a payload index. */
import { path, type ApiRequest } from '../api/request';
import type { FieldType } from './fields';

export type IndexType = Exclude<FieldType, 'object'>;

export interface IndexForm {
  name: string;
  type: IndexType;
  memory: 'pinned' | 'cached' | 'cold';
  /** Sets `is_tenant`. Applies to `keyword` and `uuid` indexes. */
  isTenant: boolean;
  /** Applies to `text` indexes, as do `phrases` and `language`. */
  tokenizer: 'word' | 'whitespace' | 'prefix' | 'multilingual';
  phrases: boolean;
  /** The language of the Snowball stemmer, or '' for no stemming. */
  language: string;
}

export const indexTypes: { value: IndexType; title: string; description: string }[] = [
  { value: 'keyword', title: 'keyword', description: 'Supports exact matches, facets and grouping.' },
  { value: 'text', title: 'text', description: 'Supports full-text search for words and phrases.' },
  { value: 'integer', title: 'integer', description: 'Supports exact matches, ranges, order_by and grouping.' },
  { value: 'float', title: 'float', description: 'Supports ranges and order_by.' },
  { value: 'bool', title: 'bool', description: 'Supports matching true or false.' },
  { value: 'datetime', title: 'datetime', description: 'Supports time ranges and order_by.' },
  { value: 'geo', title: 'geo', description: 'Supports radius, bounding box and polygon filters.' },
  { value: 'uuid', title: 'uuid', description: 'Supports exact matches, using a third of the memory of a keyword index.' },
];

export const emptyIndex = (name: string, type: FieldType = 'keyword'): IndexForm => ({
  name, type: type === 'object' ? 'keyword' : type, memory: 'pinned', isTenant: false, tokenizer: 'word', phrases: false, language: '',
});

/** The request includes only the parameters that differ from the server's defaults. */
export function indexRequest(collection: string, form: IndexForm): ApiRequest {
  const { name, type, memory, isTenant, tokenizer, phrases, language } = form;
  const params = {
    ...(memory === 'pinned' ? {} : { memory }),
    ...(isTenant && (type === 'keyword' || type === 'uuid') ? { is_tenant: true } : {}),
    ...(type !== 'text' ? {} : {
      ...(tokenizer === 'word' ? {} : { tokenizer }),
      ...(phrases ? { phrase_matching: true } : {}),
      ...(language === '' ? {} : { stemmer: { type: 'snowball', language } }),
    }),
  };
  const schema = Object.keys(params).length === 0 ? type : { type, ...params };
  return { method: 'PUT', path: `${path('collections', collection, 'index')}?wait=true`, body: { field_name: name, field_schema: schema } };
}
