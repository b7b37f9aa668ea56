// SPDX-License-Identifier: Apache-2.0
// Generates src/editor/api_table.json, which lists the server's routes and the fields and values of their request bodies for
// autocompletion. The routes come from src/api/rest/route_table.cpp, and the bodies from an OpenAPI document:
//   npm run api-table -- openapi.json
import { readFileSync, writeFileSync } from 'node:fs';

const document = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const source = readFileSync(new URL('../../../api/rest/route_table.cpp', import.meta.url), 'utf8');

// The server accepts these request bodies and fields in addition to those in the OpenAPI document.
const boolean = { type: 'boolean' };
const text = { type: 'string' };
const extraBodies = {
  'POST /cluster/autopilot': { type: 'object', properties: { paused: boolean } },
  'POST /backups/{backup_name}/restore': {
    type: 'object',
    properties: { collections: { type: 'array', items: text }, rename: { type: 'object', additionalProperties: text }, overwrite: boolean },
  },
  'POST /logger': { type: 'object', properties: { log_level: text } },
};
const explainable = ['QueryRequest', 'ScrollRequest', 'CountRequest'];
for (const name of explainable) document.components.schemas[name].properties.explain = boolean;

/**
 * In each type, `f` holds the object fields, `m` the map value type, `i` the array item type and `v` the allowed values. Numbers are indexes into
 * `types`.
 */
const types = [];
const indexBySchema = new Map();

/** Returns every schema that a value can have, with `$ref` resolved and `anyOf`, `oneOf` and `allOf` flattened. */
function alternatives(schema, seen = new Set()) {
  if (schema === undefined || schema === true || seen.has(schema)) return [];
  seen.add(schema);
  if (schema.$ref) return alternatives(document.components.schemas[schema.$ref.split('/').at(-1)], seen);
  const variants = [...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? [])];
  return [schema, ...variants.flatMap((variant) => alternatives(variant, seen))];
}

function typeOf(schema) {
  const all = alternatives(schema);
  const name = JSON.stringify(schema);
  if (indexBySchema.has(name)) return indexBySchema.get(name);
  const index = types.length;
  indexBySchema.set(name, index);
  const type = {};
  types.push(type);
  const fields = {};
  for (const variant of all) {
    for (const [field, fieldSchema] of Object.entries(variant.properties ?? {})) (fields[field] ??= []).push(fieldSchema);
    if (variant.additionalProperties && variant.additionalProperties !== true) type.m = typeOf(variant.additionalProperties);
    if (variant.items) type.i = type.i === undefined ? typeOf(variant.items) : typeOf({ anyOf: [variant.items, ...items(all)] });
    if (variant.enum) type.v = [...new Set([...(type.v ?? []), ...variant.enum])];
    if (variant.type === 'boolean') type.v = [...new Set([...(type.v ?? []), true, false])];
  }
  if (Object.keys(fields).length > 0) {
    type.f = Object.fromEntries(Object.entries(fields).map(([field, schemas]) => [field, typeOf(schemas.length === 1 ? schemas[0] : { anyOf: schemas })]));
  }
  return index;
}

const items = (all) => all.flatMap((variant) => (variant.items ? [variant.items] : []));

const constants = Object.fromEntries([...source.matchAll(/#define (QD_\w+) (.*)/g)].map(([, name, value]) => [name, value]));
const pathOf = (expression) => {
  let expanded = expression;
  while (/QD_\w+/.test(expanded)) expanded = expanded.replace(/QD_\w+/, (name) => constants[name]);
  return [...expanded.matchAll(/"([^"]*)"/g)].map(([, part]) => part).join('');
};

const routes = [...source.matchAll(/Route\{k(\w+), ([^,]+),/g)]
  .map(([, method, expression]) => [method.toUpperCase(), pathOf(expression)])
  .filter(([method]) => method !== 'HEAD')
  .map(([method, path]) => {
    const operation = document.paths[path]?.[method.toLowerCase()];
    const body = extraBodies[`${method} ${path}`] ?? operation?.requestBody?.content?.['application/json']?.schema;
    const query = (operation?.parameters ?? []).filter((parameter) => parameter.in === 'query').map((parameter) => parameter.name);
    return [method, path, query, ...(body ? [typeOf(body)] : [])];
  });

const target = new URL('../src/editor/api_table.json', import.meta.url);
writeFileSync(target, `${JSON.stringify({ routes, types }).replace(/\],\[/g, '],\n[').replace(/\},\{/g, '},\n{')}\n`);
console.log(`${routes.length} routes, ${types.length} types`);
