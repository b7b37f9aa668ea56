// SPDX-License-Identifier: Apache-2.0

import static io.qdrant.client.ConditionFactory.matchKeyword;
import static io.qdrant.client.ConditionFactory.range;
import static io.qdrant.client.PointIdFactory.id;
import static io.qdrant.client.QueryFactory.fusion;
import static io.qdrant.client.QueryFactory.nearest;
import static io.qdrant.client.ValueFactory.list;
import static io.qdrant.client.ValueFactory.nullValue;
import static io.qdrant.client.ValueFactory.value;
import static io.qdrant.client.VectorFactory.vector;
import static io.qdrant.client.VectorsFactory.namedVectors;

import io.grpc.Status;
import io.qdrant.client.QdrantClient;
import io.qdrant.client.QdrantGrpcClient;
import io.qdrant.client.WithPayloadSelectorFactory;
import io.qdrant.client.grpc.Collections.CreateCollection;
import io.qdrant.client.grpc.Collections.Distance;
import io.qdrant.client.grpc.Collections.PayloadSchemaType;
import io.qdrant.client.grpc.Collections.SparseVectorConfig;
import io.qdrant.client.grpc.Collections.SparseVectorParams;
import io.qdrant.client.grpc.Collections.VectorParams;
import io.qdrant.client.grpc.Collections.VectorParamsMap;
import io.qdrant.client.grpc.Collections.VectorsConfig;
import io.qdrant.client.grpc.Common.Filter;
import io.qdrant.client.grpc.Common.PointId;
import io.qdrant.client.grpc.Common.Range;
import io.qdrant.client.grpc.JsonWithInt.Value;
import io.qdrant.client.grpc.Points.Fusion;
import io.qdrant.client.grpc.Points.PointStruct;
import io.qdrant.client.grpc.Points.PrefetchQuery;
import io.qdrant.client.grpc.Points.QueryPoints;
import io.qdrant.client.grpc.Points.RetrievedPoint;
import io.qdrant.client.grpc.Points.ScoredPoint;
import io.qdrant.client.grpc.Points.ScrollPoints;
import io.qdrant.client.grpc.Points.ScrollResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/**
 * Runs typical usage scenarios with the official Java client. Usage: ClientCheck PORT COLLECTION SCENARIO.
 * Throws if a response is wrong.
 */
public final class ClientCheck {
    private static final UUID UUID_POINT = UUID.fromString("58384991-3295-4e21-b711-fd3b94fa73e3");

    private final QdrantClient client;
    private final String collection;

    private ClientCheck(QdrantClient client, String collection) {
        this.client = client;
        this.collection = collection;
    }

    public static void main(String[] arguments) throws Exception {
        int port = Integer.parseInt(arguments[0]);
        try (QdrantClient client = new QdrantClient(QdrantGrpcClient.newBuilder("127.0.0.1", port, false).build())) {
            ClientCheck check = new ClientCheck(client, arguments[1]);
            check.fill();
            switch (arguments[2]) {
                case "search" -> check.search();
                case "changes" -> check.changes();
                case "service" -> check.service();
                default -> throw new IllegalArgumentException("unknown scenario " + arguments[2]);
            }
            client.deleteCollectionAsync(check.collection).get();
            expect("collection exists after deletion", client.collectionExistsAsync(check.collection).get(), false);
        }
    }

    /** Creates five products with a dense and a sparse vector each, and payload indexes for the filters. */
    private void fill() throws Exception {
        VectorParams dense = VectorParams.newBuilder().setSize(4).setDistance(Distance.Dot).build();
        client.createCollectionAsync(CreateCollection.newBuilder()
                .setCollectionName(collection)
                .setVectorsConfig(VectorsConfig.newBuilder()
                        .setParamsMap(VectorParamsMap.newBuilder().putMap("dense", dense)))
                .setSparseVectorsConfig(SparseVectorConfig.newBuilder()
                        .putMap("words", SparseVectorParams.getDefaultInstance()))
                .build()).get();
        client.upsertAsync(collection, List.of(
                product(1, List.of(1f, 0f, 0f, 0f), List.of(1), List.of(1f), "red", 10),
                product(2, List.of(0.9f, 0.1f, 0f, 0f), List.of(2), List.of(1f), "blue", 20),
                product(3, List.of(0f, 1f, 0f, 0f), List.of(1, 3), List.of(2f, 1f), "red", 30),
                product(4, List.of(0f, 0f, 1f, 0f), List.of(4), List.of(1f), "green", 40),
                product(5, List.of(0f, 0f, 0f, 1f), List.of(3), List.of(1f), "red", 50))).get();
        client.createPayloadIndexAsync(collection, "color", PayloadSchemaType.Keyword, null, true, null, null).get();
        client.createPayloadIndexAsync(collection, "price", PayloadSchemaType.Integer, null, true, null, null).get();
    }

    private static PointStruct product(
            long number, List<Float> dense, List<Integer> words, List<Float> weights, String color, long price) {
        return PointStruct.newBuilder()
                .setId(id(number))
                .setVectors(namedVectors(Map.of("dense", vector(dense), "words", vector(weights, words))))
                .putAllPayload(Map.of("color", value(color), "price", value(price)))
                .build();
    }

    private void search() throws Exception {
        List<ScoredPoint> found = client.queryAsync(QueryPoints.newBuilder()
                .setCollectionName(collection)
                .setQuery(nearest(1f, 0f, 0f, 0f))
                .setUsing("dense")
                .setLimit(2)
                .build()).get();
        expect("nearest", numericIds(found), List.of(1L, 2L));

        found = client.queryAsync(QueryPoints.newBuilder()
                .setCollectionName(collection)
                .setQuery(nearest(0.1f, 1f, 0f, 0.5f))
                .setUsing("dense")
                .setFilter(Filter.newBuilder()
                        .addMust(matchKeyword("color", "red"))
                        .addMust(range("price", Range.newBuilder().setGte(20).build())))
                .setWithPayload(WithPayloadSelectorFactory.enable(true))
                .build()).get();
        expect("filtered", numericIds(found), List.of(3L, 5L));
        expect("payload", found.get(0).getPayloadMap(), Map.of("color", value("red"), "price", value(30)));

        found = client.queryAsync(QueryPoints.newBuilder()
                .setCollectionName(collection)
                .addPrefetch(PrefetchQuery.newBuilder().setQuery(nearest(1f, 0f, 0f, 0f)).setUsing("dense").setLimit(2))
                .addPrefetch(PrefetchQuery.newBuilder()
                        .setQuery(nearest(List.of(1f), List.of(1))).setUsing("words").setLimit(2))
                .setQuery(fusion(Fusion.RRF))
                .build()).get();
        expect("hybrid", numericIds(found), List.of(1L, 3L, 2L));
        float score = found.get(0).getScore();
        expect("fused score " + score + " near 5/6", Math.abs(score - 5.0 / 6) < 1e-5, true);
    }

    private void changes() throws Exception {
        expect("scrolled", scrollAll(), List.of(1L, 2L, 3L, 4L, 5L));

        client.setPayloadAsync(collection, Map.of("sold", value(true)), List.of(id(1), id(2)), true, null, null).get();
        client.overwritePayloadAsync(collection, Map.of("color", value("black")), id(3), true, null, null).get();
        client.deletePayloadAsync(collection, List.of("price"), id(4), true, null, null).get();
        client.clearPayloadAsync(collection, id(5), true, null, null).get();
        expect("set", payload(id(1)), Map.of("color", value("red"), "price", value(10), "sold", value(true)));
        expect("overwritten", payload(id(3)), Map.of("color", value("black")));
        expect("deleted", payload(id(4)), Map.of("color", value("green")));
        expect("cleared", payload(id(5)), Map.of());

        Map<String, Value> nested = Map.of(
                "list", list(List.of(value(true), value(1), value("x"))),
                "nested", value(Map.of("half", value(0.5))),
                "none", nullValue());
        client.upsertAsync(collection, List.of(PointStruct.newBuilder()
                .setId(id(UUID_POINT))
                .setVectors(namedVectors(Map.of("dense", vector(1f, 1f, 1f, 1f))))
                .putAllPayload(nested)
                .build())).get();
        expect("nested", payload(id(UUID_POINT)), nested);

        client.deleteAsync(collection, Filter.newBuilder().addMust(matchKeyword("color", "blue")).build()).get();
        client.deleteAsync(collection, List.of(id(1))).get();
        expect("remaining points", client.countAsync(collection, null, true).get(), 4L);
    }

    private List<Long> scrollAll() throws Exception {
        List<Long> seen = new ArrayList<>();
        ScrollPoints.Builder request = ScrollPoints.newBuilder().setCollectionName(collection).setLimit(2);
        while (true) {
            ScrollResponse page = client.scrollAsync(request.build()).get();
            page.getResultList().forEach(point -> seen.add(point.getId().getNum()));
            if (!page.hasNextPageOffset()) {
                return seen;
            }
            request.setOffset(page.getNextPageOffset());
        }
    }

    private void service() throws Exception {
        expect("version 1.20", client.healthCheckAsync().get().getVersion().startsWith("1.20."), true);
        expect("listed", client.listCollectionsAsync().get().contains(collection), true);
        var info = client.getCollectionInfoAsync(collection).get();
        expect("points", info.getPointsCount(), 5L);
        expect("index", info.getPayloadSchemaOrThrow("color").getDataType(), PayloadSchemaType.Keyword);
        expect("shards", client.getCollectionClusterInfoAsync(collection).get().getLocalShardsCount(), 1);

        String alias = collection + "-alias";
        client.createAliasAsync(alias, collection).get();
        expect("points through the alias", client.countAsync(alias, null, true).get(), 5L);
        client.deleteAliasAsync(alias).get();

        String snapshot = client.createSnapshotAsync(collection).get().getName();
        var listed = client.listSnapshotAsync(collection).get();
        expect("snapshots", listed.stream().map(one -> one.getName()).toList(), List.of(snapshot));
        client.deleteSnapshotAsync(collection, snapshot).get();
        expect("snapshots after the deletion", client.listSnapshotAsync(collection).get().size(), 0);

        expectError(client.getCollectionInfoAsync("no-such-collection"), Status.Code.NOT_FOUND);
        expectError(client.queryAsync(QueryPoints.newBuilder()
                .setCollectionName(collection).setQuery(nearest(1f)).setUsing("dense").build()),
                Status.Code.INVALID_ARGUMENT);
    }

    private Map<String, Value> payload(PointId point) throws Exception {
        List<RetrievedPoint> found = client.retrieveAsync(collection, point, true, false, null).get();
        expect("points retrieved by ID", found.size(), 1);
        return found.get(0).getPayloadMap();
    }

    private static List<Long> numericIds(List<ScoredPoint> points) {
        return points.stream().map(point -> point.getId().getNum()).toList();
    }

    private static void expectError(Future<?> response, Status.Code code) throws InterruptedException {
        try {
            response.get();
        } catch (ExecutionException error) {
            expect("status code", Status.fromThrowable(error).getCode(), code);
            return;
        }
        throw new AssertionError("expected " + code + ", but the call succeeded");
    }

    private static void expect(String what, Object found, Object expected) {
        if (!Objects.equals(found, expected)) {
            throw new AssertionError(what + ": expected " + expected + ", got " + found);
        }
    }
}
