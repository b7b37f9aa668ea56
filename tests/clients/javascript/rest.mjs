// SPDX-License-Identifier: Apache-2.0
// Runs typical usage scenarios with the official JavaScript REST client. Throws if a response is wrong.
// Usage: node rest.mjs PORT COLLECTION SCENARIO

import assert from 'node:assert/strict';
import { QdrantClient } from '@qdrant/js-client-rest';

const [port, collection, scenario] = process.argv.slice(2);
const client = new QdrantClient({ host: '127.0.0.1', port: Number(port) });
const uuid = '58384991-3295-4e21-b711-fd3b94fa73e3';
const wait = true;

// Creates five products with a dense and a sparse vector each, and payload indexes for the filters.
async function fill() {
    await client.createCollection(collection, {
        vectors: { dense: { size: 4, distance: 'Dot' } },
        sparse_vectors: { words: {} },
    });
    await client.upsert(collection, {
        wait,
        points: [
            product(1, [1, 0, 0, 0], { indices: [1], values: [1] }, 'red', 10),
            product(2, [0.9, 0.1, 0, 0], { indices: [2], values: [1] }, 'blue', 20),
            product(3, [0, 1, 0, 0], { indices: [1, 3], values: [2, 1] }, 'red', 30),
            product(4, [0, 0, 1, 0], { indices: [4], values: [1] }, 'green', 40),
            product(5, [0, 0, 0, 1], { indices: [3], values: [1] }, 'red', 50),
        ],
    });
    await client.createPayloadIndex(collection, { wait, field_name: 'color', field_schema: 'keyword' });
    await client.createPayloadIndex(collection, { wait, field_name: 'price', field_schema: 'integer' });
}

function product(id, dense, words, color, price) {
    return { id, vector: { dense, words }, payload: { color, price } };
}

function ids(points) {
    return points.map((point) => point.id);
}

async function payload(id) {
    const points = await client.retrieve(collection, { ids: [id], with_payload: true });
    assert.equal(points.length, 1);
    return points[0].payload;
}

async function search() {
    const nearest = await client.query(collection, { query: [1, 0, 0, 0], using: 'dense', limit: 2 });
    assert.deepEqual(ids(nearest.points), [1, 2]);

    const filtered = await client.query(collection, {
        query: [0.1, 1, 0, 0.5],
        using: 'dense',
        filter: {
            must: [
                { key: 'color', match: { value: 'red' } },
                { key: 'price', range: { gte: 20 } },
            ],
        },
        with_payload: true,
    });
    assert.deepEqual(ids(filtered.points), [3, 5]);
    assert.deepEqual(filtered.points[0].payload, { color: 'red', price: 30 });

    const hybrid = await client.query(collection, {
        prefetch: [
            { query: [1, 0, 0, 0], using: 'dense', limit: 2 },
            { query: { indices: [1], values: [1] }, using: 'words', limit: 2 },
        ],
        query: { fusion: 'rrf' },
    });
    assert.deepEqual(ids(hybrid.points), [1, 3, 2]);
    assert.ok(Math.abs(hybrid.points[0].score - 5 / 6) < 1e-5, `fused score ${hybrid.points[0].score}`);
}

async function changes() {
    const seen = [];
    let offset;
    do {
        const page = await client.scroll(collection, { limit: 2, offset });
        seen.push(...ids(page.points));
        offset = page.next_page_offset;
    } while (offset !== null);
    assert.deepEqual(seen, [1, 2, 3, 4, 5]);

    await client.setPayload(collection, { wait, payload: { sold: true }, points: [1, 2] });
    await client.overwritePayload(collection, { wait, payload: { color: 'black' }, points: [3] });
    await client.deletePayload(collection, { wait, keys: ['price'], points: [4] });
    await client.clearPayload(collection, { wait, points: [5] });
    assert.deepEqual(await payload(1), { color: 'red', price: 10, sold: true });
    assert.deepEqual(await payload(3), { color: 'black' });
    assert.deepEqual(await payload(4), { color: 'green' });
    assert.deepEqual(await payload(5), {});

    const nested = { list: [true, 1, 'x'], nested: { half: 0.5 }, none: null };
    await client.upsert(collection, { wait, points: [{ id: uuid, vector: { dense: [1, 1, 1, 1] }, payload: nested }] });
    assert.deepEqual(await payload(uuid), nested);

    await client.delete(collection, { wait, filter: { must: [{ key: 'color', match: { value: 'blue' } }] } });
    await client.delete(collection, { wait, points: [1] });
    assert.equal((await client.count(collection, { exact: true })).count, 4);
}

async function service() {
    assert.match((await client.versionInfo()).version, /^1\.20\./);
    const { collections } = await client.getCollections();
    assert.ok(collections.some(({ name }) => name === collection));
    const info = await client.getCollection(collection);
    assert.equal(info.points_count, 5);
    assert.equal(info.payload_schema.color.data_type, 'keyword');
    assert.equal((await client.collectionClusterInfo(collection)).local_shards.length, 1);

    const alias = `${collection}-alias`;
    await client.updateCollectionAliases({
        actions: [{ create_alias: { collection_name: collection, alias_name: alias } }],
    });
    assert.equal((await client.count(alias, { exact: true })).count, 5);
    await client.updateCollectionAliases({ actions: [{ delete_alias: { alias_name: alias } }] });

    const snapshot = await client.createSnapshot(collection);
    assert.deepEqual((await client.listSnapshots(collection)).map(({ name }) => name), [snapshot.name]);
    await client.deleteSnapshot(collection, snapshot.name);
    assert.deepEqual(await client.listSnapshots(collection), []);

    await assert.rejects(client.getCollection('no-such-collection'), { status: 404 });
    await assert.rejects(client.query(collection, { query: [1], using: 'dense' }), { status: 400 });
}

await fill();
await { search, changes, service }[scenario]();
await client.deleteCollection(collection);
assert.deepEqual(await client.collectionExists(collection), { exists: false });
