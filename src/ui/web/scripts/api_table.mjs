// SPDX-License-Identifier: Apache-2.0
// Writes src/editor/api_table.json: the routes of the server, and the names of fields and values in their bodies, for the
// console's completion. Routes come from src/api/rest/route_table.cpp, bodies from an OpenAPI document of the API:
//   npm run api-table -- openapi.json
import { readFileSync, writeFileSync } from 'node:fs';

const document = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const source = readFileSync(new URL('../../../api/rest/route_table.cpp', import.meta.url), 'utf8');

// What the server takes beyond the document.
const boolean = { type: 'boolean' };
const text = { type: 'string' };
const own = {
  'POST /cluster/autopilot': { type: 'object', properties: { paused: boolean } },
  'POST /backups/{backup_name}/restore': {
    type: 'object',
    properties: { collections: { type: 'array', items: text }, rename: { type: 'object', additionalProperties: text }, overwrite: boolean },
  },
  'POST /logger': { type: 'object', properties: { log_level: text } },
};
const explained = ['QueryRequest', 'ScrollRequest', 'CountRequest'];
for (const name of explained) document.components.schemas[name].properties.explain = boolean;

/** Each type: `f` fields, `m` the values of a map, `i` items of a list, `v` words that may stand there. Numbers are places in `types`. */
const types = [];
const known = new Map();

/** All that a value may be, with references followed and alternatives laid side by side. */
function alternatives(schema, seen = new Set()) {
  if (schema === undefined || schema === true || seen.has(schema)) return [];
  seen.add(schema);
  if (schema.$ref) return alternatives(document.components.schemas[schema.$ref.split('/').at(-1)], seen);
  const several = [...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? [])];
  return [schema, ...several.flatMap((one) => alternatives(one, seen))];
}

function typeOf(schema) {
  const all = alternatives(schema);
  const name = JSON.stringify(schema);
  if (known.has(name)) return known.get(name);
  const place = types.length;
  known.set(name, place);
  const type = {};
  types.push(type);
  const fields = {};
  for (const one of all) {
    for (const [field, inside] of Object.entries(one.properties ?? {})) (fields[field] ??= []).push(inside);
    if (one.additionalProperties && one.additionalProperties !== true) type.m = typeOf(one.additionalProperties);
    if (one.items) type.i = type.i === undefined ? typeOf(one.items) : typeOf({ anyOf: [one.items, ...items(all)] });
    if (one.enum) type.v = [...new Set([...(type.v ?? []), ...one.enum])];
    if (one.type === 'boolean') type.v = [...new Set([...(type.v ?? []), true, false])];
  }
  if (Object.keys(fields).length > 0) {
    type.f = Object.fromEntries(Object.entries(fields).map(([field, inside]) => [field, typeOf(inside.length === 1 ? inside[0] : { anyOf: inside })]));
  }
  return place;
}

const items = (all) => all.flatMap((one) => (one.items ? [one.items] : []));

const constants = Object.fromEntries([...source.matchAll(/#define (QD_\w+) (.*)/g)].map(([, name, value]) => [name, value]));
const pathOf = (expression) => {
  let whole = expression;
  while (/QD_\w+/.test(whole)) whole = whole.replace(/QD_\w+/, (name) => constants[name]);
  return [...whole.matchAll(/"([^"]*)"/g)].map(([, part]) => part).join('');
};

const routes = [...source.matchAll(/Route\{k(\w+), ([^,]+),/g)]
  .map(([, method, expression]) => [method.toUpperCase(), pathOf(expression)])
  .filter(([method]) => method !== 'HEAD')
  .map(([method, path]) => {
    const described = document.paths[path]?.[method.toLowerCase()];
    const body = own[`${method} ${path}`] ?? described?.requestBody?.content?.['application/json']?.schema;
    const query = (described?.parameters ?? []).filter((one) => one.in === 'query').map((one) => one.name);
    return [method, path, query, ...(body ? [typeOf(body)] : [])];
  });

const target = new URL('../src/editor/api_table.json', import.meta.url);
writeFileSync(target, `${JSON.stringify({ routes, types }).replace(/\],\[/g, '],\n[').replace(/\},\{/g, '},\n{')}\n`);
console.log(`${routes.length} routes, ${types.length} types`);
