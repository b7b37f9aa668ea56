// SPDX-License-Identifier: Apache-2.0
// Runs typical usage scenarios with the official JavaScript gRPC client. Throws if a response is wrong.
// Usage: node grpc.mjs PORT COLLECTION SCENARIO

import assert from 'node:assert/strict';
import {
    ConnectErrorCode,
    Distance,
    FieldType,
    Fusion,
    NullValue,
    PayloadSchemaType,
    QdrantClient,
} from '@qdrant/js-client-grpc';

const [port, collectionName, scenario] = process.argv.slice(2);
const client = new QdrantClient({ host: '127.0.0.1', port: Number(port) });
const collections = client.api('collections');
const points = client.api('points');
const snapshots = client.api('snapshots');
const uuid = '58384991-3295-4e21-b711-fd3b94fa73e3';
const wait = true;

// A protobuf oneof is represented as an object whose `case` names the field that is set.
const number = (value) => ({ pointIdOptions: { case: 'num', value: BigInt(value) } });
const denseInput = (data) => ({ variant: { case: 'nearest', value: { variant: { case: 'dense', value: { data } } } } });
const sparseInput = (indices, values) => ({
    variant: { case: 'nearest', value: { variant: { case: 'sparse', value: { indices, values } } } },
});
const byIds = (...ids) => ({ pointsSelectorOneOf: { case: 'points', value: { ids: ids.map(number) } } });
const matches = (key, keyword) => ({
    conditionOneOf: { case: 'field', value: { key, match: { matchValue: { case: 'keyword', value: keyword } } } },
});
const withPayload = { selectorOptions: { case: 'enable', value: true } };

function value(plain) {
    if (plain === null) return { kind: { case: 'nullValue', value: NullValue.NULL_VALUE } };
    if (typeof plain === 'boolean') return { kind: { case: 'boolValue', value: plain } };
    if (typeof plain === 'string') return { kind: { case: 'stringValue', value: plain } };
    if (Number.isInteger(plain)) return { kind: { case: 'integerValue', value: BigInt(plain) } };
    if (typeof plain === 'number') return { kind: { case: 'doubleValue', value: plain } };
    if (Array.isArray(plain)) return { kind: { case: 'listValue', value: { values: plain.map(value) } } };
    return { kind: { case: 'structValue', value: { fields: fields(plain) } } };
}

function fields(plain) {
    return Object.fromEntries(Object.entries(plain).map(([key, one]) => [key, value(one)]));
}

function plainValue({ kind }) {
    if (kind.case === 'nullValue') return null;
    if (kind.case === 'integerValue') return Number(kind.value);
    if (kind.case === 'listValue') return kind.value.values.map(plainValue);
    if (kind.case === 'structValue') return plainFields(kind.value.fields);
    return kind.value;
}

function plainFields(message) {
    return Object.fromEntries(Object.entries(message).map(([key, one]) => [key, plainValue(one)]));
}

function ids(found) {
    return found.map((point) => Number(point.id.pointIdOptions.value));
}

async function payload(id) {
    const { result } = await points.get({ collectionName, ids: [id], withPayload });
    assert.equal(result.length, 1);
    return plainFields(result[0].payload);
}

// Creates five products with a dense and a sparse vector each, and payload indexes for the filters.
async function fill() {
    await collections.create({
        collectionName,
        vectorsConfig: {
            config: { case: 'paramsMap', value: { map: { dense: { size: 4n, distance: Distance.Dot } } } },
        },
        sparseVectorsConfig: { map: { words: {} } },
    });
    await points.upsert({
        collectionName,
        wait,
        points: [
            product(1, [1, 0, 0, 0], { indices: [1], values: [1] }, 'red', 10),
            product(2, [0.9, 0.1, 0, 0], { indices: [2], values: [1] }, 'blue', 20),
            product(3, [0, 1, 0, 0], { indices: [1, 3], values: [2, 1] }, 'red', 30),
            product(4, [0, 0, 1, 0], { indices: [4], values: [1] }, 'green', 40),
            product(5, [0, 0, 0, 1], { indices: [3], values: [1] }, 'red', 50),
        ],
    });
    await points.createFieldIndex({
        collectionName,
        wait,
        fieldName: 'color',
        fieldType: FieldType.FieldTypeKeyword,
    });
    await points.createFieldIndex({
        collectionName,
        wait,
        fieldName: 'price',
        fieldType: FieldType.FieldTypeInteger,
    });
}

function namedVectors(vectors) {
    return { vectorsOptions: { case: 'vectors', value: { vectors } } };
}

function product(id, data, words, color, price) {
    return {
        id: number(id),
        vectors: namedVectors({
            dense: { vector: { case: 'dense', value: { data } } },
            words: { vector: { case: 'sparse', value: words } },
        }),
        payload: fields({ color, price }),
    };
}

async function search() {
    const nearest = await points.query({ collectionName, query: denseInput([1, 0, 0, 0]), using: 'dense', limit: 2n });
    assert.deepEqual(ids(nearest.result), [1, 2]);

    const fromTwenty = { conditionOneOf: { case: 'field', value: { key: 'price', range: { gte: 20 } } } };
    const filtered = await points.query({
        collectionName,
        query: denseInput([0.1, 1, 0, 0.5]),
        using: 'dense',
        filter: { must: [matches('color', 'red'), fromTwenty] },
        withPayload,
    });
    assert.deepEqual(ids(filtered.result), [3, 5]);
    assert.deepEqual(plainFields(filtered.result[0].payload), { color: 'red', price: 30 });

    const hybrid = await points.query({
        collectionName,
        prefetch: [
            { query: denseInput([1, 0, 0, 0]), using: 'dense', limit: 2n },
            { query: sparseInput([1], [1]), using: 'words', limit: 2n },
        ],
        query: { variant: { case: 'fusion', value: Fusion.RRF } },
    });
    assert.deepEqual(ids(hybrid.result), [1, 3, 2]);
    assert.ok(Math.abs(hybrid.result[0].score - 5 / 6) < 1e-5, `fused score ${hybrid.result[0].score}`);
}

async function changes() {
    const seen = [];
    let offset;
    do {
        const page = await points.scroll({ collectionName, limit: 2, offset });
        seen.push(...ids(page.result));
        offset = page.nextPageOffset;
    } while (offset !== undefined);
    assert.deepEqual(seen, [1, 2, 3, 4, 5]);

    await points.setPayload({ collectionName, wait, payload: fields({ sold: true }), pointsSelector: byIds(1, 2) });
    await points.overwritePayload({
        collectionName,
        wait,
        payload: fields({ color: 'black' }),
        pointsSelector: byIds(3),
    });
    await points.deletePayload({ collectionName, wait, keys: ['price'], pointsSelector: byIds(4) });
    await points.clearPayload({ collectionName, wait, points: byIds(5) });
    assert.deepEqual(await payload(number(1)), { color: 'red', price: 10, sold: true });
    assert.deepEqual(await payload(number(3)), { color: 'black' });
    assert.deepEqual(await payload(number(4)), { color: 'green' });
    assert.deepEqual(await payload(number(5)), {});

    const nested = { list: [true, 1, 'x'], nested: { half: 0.5 }, none: null };
    const id = { pointIdOptions: { case: 'uuid', value: uuid } };
    const vectors = namedVectors({ dense: { vector: { case: 'dense', value: { data: [1, 1, 1, 1] } } } });
    await points.upsert({ collectionName, wait, points: [{ id, vectors, payload: fields(nested) }] });
    assert.deepEqual(await payload(id), nested);

    const blue = { pointsSelectorOneOf: { case: 'filter', value: { must: [matches('color', 'blue')] } } };
    await points.delete({ collectionName, wait, points: blue });
    await points.delete({ collectionName, wait, points: byIds(1) });
    assert.equal((await points.count({ collectionName, exact: true })).result.count, 4n);
}

async function service() {
    assert.match((await client.api('service').healthCheck({})).version, /^1\.20\./);
    const listed = await collections.list({});
    assert.ok(listed.collections.some(({ name }) => name === collectionName));
    const { result: info } = await collections.get({ collectionName });
    assert.equal(info.pointsCount, 5n);
    assert.equal(info.payloadSchema.color.dataType, PayloadSchemaType.Keyword);
    assert.equal((await collections.collectionClusterInfo({ collectionName })).localShards.length, 1);

    const aliasName = `${collectionName}-alias`;
    await collections.updateAliases({
        actions: [{ action: { case: 'createAlias', value: { collectionName, aliasName } } }],
    });
    assert.equal((await points.count({ collectionName: aliasName, exact: true })).result.count, 5n);
    await collections.updateAliases({ actions: [{ action: { case: 'deleteAlias', value: { aliasName } } }] });

    const { snapshotDescription } = await snapshots.create({ collectionName });
    const { snapshotDescriptions } = await snapshots.list({ collectionName });
    assert.deepEqual(snapshotDescriptions.map(({ name }) => name), [snapshotDescription.name]);
    await snapshots.delete({ collectionName, snapshotName: snapshotDescription.name });
    assert.equal((await snapshots.list({ collectionName })).snapshotDescriptions.length, 0);

    await assert.rejects(collections.get({ collectionName: 'no-such-collection' }), { code: ConnectErrorCode.NotFound });
    await assert.rejects(points.query({ collectionName, query: denseInput([1]), using: 'dense' }), {
        code: ConnectErrorCode.InvalidArgument,
    });
}

await fill();
await { search, changes, service }[scenario]();
await collections.delete({ collectionName });
assert.equal((await collections.collectionExists({ collectionName })).result.exists, false);
