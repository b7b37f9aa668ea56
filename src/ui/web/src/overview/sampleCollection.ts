// SPDX-License-Identifier: Apache-2.0
/** The sample collection of the quick start, both as requests for its button and as code snippets with the same data. */
import { prettyJson } from '../api/pretty';
import { asCurl, type ApiRequest } from '../api/request';

export const sampleCollection = 'fruits';

// The four dimensions are sour, sweet, juicy and starchy.
const fruits = [
  { id: 1, vector: [0.9, 0.3, 0.8, 0.0], payload: { name: 'lemon', colour: 'yellow' } },
  { id: 2, vector: [0.5, 0.7, 0.9, 0.0], payload: { name: 'orange', colour: 'orange' } },
  { id: 3, vector: [0.1, 0.9, 0.3, 0.4], payload: { name: 'banana', colour: 'yellow' } },
  { id: 4, vector: [0.3, 0.8, 0.6, 0.1], payload: { name: 'apple', colour: 'red' } },
  { id: 5, vector: [0.4, 0.7, 0.8, 0.0], payload: { name: 'cherry', colour: 'red' } },
  { id: 6, vector: [0.0, 0.1, 0.1, 0.9], payload: { name: 'potato', colour: 'brown' } },
];

export const createRequest: ApiRequest = { method: 'PUT', path: `/collections/${sampleCollection}`, body: { vectors: { size: 4, distance: 'Cosine' } } };
export const upsertRequest: ApiRequest = { method: 'PUT', path: `/collections/${sampleCollection}/points?wait=true`, body: { points: fruits } };
const queryRequest: ApiRequest = { method: 'POST', path: `/collections/${sampleCollection}/points/query`, body: { query: [0.8, 0.4, 0.8, 0], limit: 3, with_payload: true } };

const lines = (row: (fruit: (typeof fruits)[number]) => string) => fruits.map((fruit) => `    ${row(fruit)},`).join('\n');
const list = (vector: readonly number[]) => `[${vector.join(', ')}]`;

export function codeSnippets(url: string, withKey: boolean): { name: string; title: string; text: string }[] {
  // The client libraries default to port 6333 if the URL has no port, so pass the port explicitly.
  const parsedUrl = new URL(url);
  const port = parsedUrl.port === '' ? (parsedUrl.protocol === 'https:' ? 443 : 80) : undefined;
  const curl = [createRequest, upsertRequest, queryRequest].map((request) => asCurl(request, url, withKey)).join('\n\n');
  const python = `# pip install qdrant-client
${withKey ? 'import os\n' : ''}from qdrant_client import QdrantClient
from qdrant_client.models import Distance, PointStruct, VectorParams

client = QdrantClient(url="${url}"${port ? `, port=${port}` : ''}${withKey ? ', api_key=os.environ["QDRANT_API_KEY"]' : ''})
client.create_collection("${sampleCollection}", vectors_config=VectorParams(size=4, distance=Distance.COSINE))
client.upsert("${sampleCollection}", wait=True, points=[
${lines(({ id, vector, payload }) => `PointStruct(id=${id}, vector=${list(vector)}, payload=${prettyJson(payload)})`)}
])
for hit in client.query_points("${sampleCollection}", query=[0.8, 0.4, 0.8, 0.0], limit=3).points:
    print(hit.score, hit.payload["name"])`;
  const javascript = `// npm install @qdrant/js-client-rest
import { QdrantClient } from "@qdrant/js-client-rest";

const client = new QdrantClient({ url: "${url}"${port ? `, port: ${port}` : ''}${withKey ? ', apiKey: process.env.QDRANT_API_KEY' : ''} });
await client.createCollection("${sampleCollection}", { vectors: { size: 4, distance: "Cosine" } });
await client.upsert("${sampleCollection}", {
  wait: true,
  points: [
${lines(({ id, vector, payload }) => `  { id: ${id}, vector: ${list(vector)}, payload: { name: "${payload.name}", colour: "${payload.colour}" } }`)}
  ],
});
const found = await client.query("${sampleCollection}", { query: [0.8, 0.4, 0.8, 0.0], limit: 3, with_payload: true });
console.log(found.points);`;
  return [
    { name: 'curl', title: 'curl', text: curl },
    { name: 'python', title: 'Python', text: python },
    { name: 'javascript', title: 'JavaScript', text: javascript },
  ];
}
