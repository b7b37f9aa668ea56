// SPDX-License-Identifier: Apache-2.0
//! Runs typical usage scenarios with the official Rust client. Panics if a response is wrong.
//! Usage: client-check URL COLLECTION SCENARIO

use std::collections::HashMap;
use std::error::Error;

use qdrant_client::qdrant::{
    point_id::PointIdOptions, ClearPayloadPointsBuilder, Condition, CountPointsBuilder,
    CreateAliasBuilder, CreateCollectionBuilder, CreateFieldIndexCollectionBuilder,
    DeletePayloadPointsBuilder, DeletePointsBuilder, DeleteSnapshotRequestBuilder, Distance,
    FieldType, Filter, Fusion, GetPointsBuilder, NamedVectors, PointId, PointStruct, PointsIdsList,
    PrefetchQueryBuilder, Query, QueryPointsBuilder, Range, ScrollPointsBuilder,
    SetPayloadPointsBuilder, SparseVectorParams, SparseVectorsConfigBuilder, UpsertPointsBuilder,
    Value, Vector, VectorInput, VectorParamsBuilder, VectorsConfigBuilder,
};
use qdrant_client::{Payload, Qdrant, QdrantError};
use serde_json::json;

type Outcome = Result<(), Box<dyn Error>>;

const UUID: &str = "58384991-3295-4e21-b711-fd3b94fa73e3";

#[tokio::main]
async fn main() -> Outcome {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [url, collection, scenario] = arguments.as_slice() else {
        return Err("usage: client-check URL COLLECTION SCENARIO".into());
    };
    let client = Qdrant::from_url(url).build()?;
    fill(&client, collection).await?;
    match scenario.as_str() {
        "search" => search(&client, collection).await?,
        "changes" => changes(&client, collection).await?,
        "service" => service(&client, collection).await?,
        _ => return Err(format!("unknown scenario {scenario}").into()),
    }
    client.delete_collection(collection).await?;
    assert!(!client.collection_exists(collection).await?);
    Ok(())
}

/// Creates five products with a dense and a sparse vector each, and indexes for the filters.
async fn fill(client: &Qdrant, collection: &str) -> Outcome {
    let mut dense = VectorsConfigBuilder::default();
    dense.add_named_vector_params("dense", VectorParamsBuilder::new(4, Distance::Dot));
    let mut sparse = SparseVectorsConfigBuilder::default();
    sparse.add_named_vector_params("words", SparseVectorParams::default());
    client
        .create_collection(
            CreateCollectionBuilder::new(collection)
                .vectors_config(dense)
                .sparse_vectors_config(sparse),
        )
        .await?;
    let points = vec![
        product(1, [1.0, 0.0, 0.0, 0.0], &[(1, 1.0)], "red", 10)?,
        product(2, [0.9, 0.1, 0.0, 0.0], &[(2, 1.0)], "blue", 20)?,
        product(3, [0.0, 1.0, 0.0, 0.0], &[(1, 2.0), (3, 1.0)], "red", 30)?,
        product(4, [0.0, 0.0, 1.0, 0.0], &[(4, 1.0)], "green", 40)?,
        product(5, [0.0, 0.0, 0.0, 1.0], &[(3, 1.0)], "red", 50)?,
    ];
    client
        .upsert_points(UpsertPointsBuilder::new(collection, points).wait(true))
        .await?;
    for (field, kind) in [("color", FieldType::Keyword), ("price", FieldType::Integer)] {
        client
            .create_field_index(
                CreateFieldIndexCollectionBuilder::new(collection, field, kind).wait(true),
            )
            .await?;
    }
    Ok(())
}

fn product(
    id: u64,
    dense: [f32; 4],
    words: &[(u32, f32)],
    color: &str,
    price: i64,
) -> Result<PointStruct, QdrantError> {
    let (indices, values): (Vec<u32>, Vec<f32>) = words.iter().copied().unzip();
    let vectors = NamedVectors::default()
        .add_vector("dense", dense.to_vec())
        .add_vector("words", Vector::new_sparse(indices, values));
    let payload = Payload::try_from(json!({"color": color, "price": price}))?;
    Ok(PointStruct::new(id, vectors, payload))
}

async fn search(client: &Qdrant, collection: &str) -> Outcome {
    let nearest = client
        .query(
            QueryPointsBuilder::new(collection)
                .query(vec![1.0, 0.0, 0.0, 0.0])
                .using("dense")
                .limit(2),
        )
        .await?;
    assert_eq!(
        numeric_ids(nearest.result.iter().map(|point| &point.id)),
        [1, 2]
    );

    let red_from_20 = Filter::must([
        Condition::matches("color", "red".to_string()),
        Condition::range(
            "price",
            Range {
                gte: Some(20.0),
                ..Default::default()
            },
        ),
    ]);
    let filtered = client
        .query(
            QueryPointsBuilder::new(collection)
                .query(vec![0.1, 1.0, 0.0, 0.5])
                .using("dense")
                .filter(red_from_20)
                .with_payload(true),
        )
        .await?;
    assert_eq!(
        numeric_ids(filtered.result.iter().map(|point| &point.id)),
        [3, 5]
    );
    assert_eq!(
        to_json(&filtered.result[0].payload),
        json!({"color": "red", "price": 30})
    );

    let hybrid = client
        .query(
            QueryPointsBuilder::new(collection)
                .add_prefetch(
                    PrefetchQueryBuilder::default()
                        .query(vec![1.0, 0.0, 0.0, 0.0])
                        .using("dense")
                        .limit(2u64),
                )
                .add_prefetch(
                    PrefetchQueryBuilder::default()
                        .query(Query::new_nearest(VectorInput::new_sparse(
                            [1u32],
                            [1.0f32],
                        )))
                        .using("words")
                        .limit(2u64),
                )
                .query(Fusion::Rrf),
        )
        .await?;
    assert_eq!(
        numeric_ids(hybrid.result.iter().map(|point| &point.id)),
        [1, 3, 2]
    );
    assert!(
        (hybrid.result[0].score - 5.0 / 6.0).abs() < 1e-5,
        "{}",
        hybrid.result[0].score
    );
    Ok(())
}

async fn changes(client: &Qdrant, collection: &str) -> Outcome {
    let mut seen = Vec::new();
    let mut page = ScrollPointsBuilder::new(collection).limit(2);
    loop {
        let response = client.scroll(page).await?;
        seen.extend(numeric_ids(response.result.iter().map(|point| &point.id)));
        let Some(next) = response.next_page_offset else {
            break;
        };
        page = ScrollPointsBuilder::new(collection).limit(2).offset(next);
    }
    assert_eq!(seen, [1, 2, 3, 4, 5]);

    let sold = Payload::try_from(json!({"sold": true}))?;
    client
        .set_payload(
            SetPayloadPointsBuilder::new(collection, sold)
                .points_selector(PointsIdsList::from([1u64, 2]))
                .wait(true),
        )
        .await?;
    let black = Payload::try_from(json!({"color": "black"}))?;
    client
        .overwrite_payload(
            SetPayloadPointsBuilder::new(collection, black)
                .points_selector(PointsIdsList::from([3u64]))
                .wait(true),
        )
        .await?;
    client
        .delete_payload(
            DeletePayloadPointsBuilder::new(collection, vec!["price".to_string()])
                .points_selector(PointsIdsList::from([4u64]))
                .wait(true),
        )
        .await?;
    client
        .clear_payload(
            ClearPayloadPointsBuilder::new(collection)
                .points(PointsIdsList::from([5u64]))
                .wait(true),
        )
        .await?;
    assert_eq!(
        payload(client, collection, 1).await?,
        json!({"color": "red", "price": 10, "sold": true})
    );
    assert_eq!(
        payload(client, collection, 3).await?,
        json!({"color": "black"})
    );
    assert_eq!(
        payload(client, collection, 4).await?,
        json!({"color": "green"})
    );
    assert_eq!(payload(client, collection, 5).await?, json!({}));

    let nested = json!({"list": [true, 1, "x"], "nested": {"half": 0.5}, "none": null});
    let vectors = NamedVectors::default().add_vector("dense", vec![1.0, 1.0, 1.0, 1.0]);
    let point = PointStruct::new(UUID, vectors, Payload::try_from(nested.clone())?);
    client
        .upsert_points(UpsertPointsBuilder::new(collection, vec![point]).wait(true))
        .await?;
    assert_eq!(payload(client, collection, UUID).await?, nested);

    let blue = Filter::must([Condition::matches("color", "blue".to_string())]);
    client
        .delete_points(DeletePointsBuilder::new(collection).points(blue).wait(true))
        .await?;
    client
        .delete_points(
            DeletePointsBuilder::new(collection)
                .points(PointsIdsList::from([1u64]))
                .wait(true),
        )
        .await?;
    let left = client
        .count(CountPointsBuilder::new(collection).exact(true))
        .await?;
    assert_eq!(left.result.map(|result| result.count), Some(4));
    Ok(())
}

async fn service(client: &Qdrant, collection: &str) -> Outcome {
    assert!(client.health_check().await?.version.starts_with("1.20."));
    let names = client.list_collections().await?.collections;
    assert!(names.iter().any(|one| one.name == collection));
    let info = client
        .collection_info(collection)
        .await?
        .result
        .ok_or("no info")?;
    assert_eq!(info.points_count, Some(5));
    assert_eq!(
        info.payload_schema["color"].data_type(),
        qdrant_client::qdrant::PayloadSchemaType::Keyword
    );
    let cluster = client.collection_cluster_info(collection).await?;
    assert_eq!((cluster.shard_count, cluster.local_shards.len()), (1, 1));

    let alias = format!("{collection}-alias");
    client
        .create_alias(CreateAliasBuilder::new(collection, &alias))
        .await?;
    let through_alias = client
        .count(CountPointsBuilder::new(&alias).exact(true))
        .await?;
    assert_eq!(through_alias.result.map(|result| result.count), Some(5));
    client.delete_alias(alias.as_str()).await?;

    let created = client.create_snapshot(collection).await?;
    let name = created.snapshot_description.ok_or("no snapshot")?.name;
    let listed = client
        .list_snapshots(collection)
        .await?
        .snapshot_descriptions;
    assert_eq!(
        listed.iter().map(|one| &one.name).collect::<Vec<_>>(),
        [&name]
    );
    client
        .delete_snapshot(DeleteSnapshotRequestBuilder::new(collection, &name))
        .await?;
    assert!(client
        .list_snapshots(collection)
        .await?
        .snapshot_descriptions
        .is_empty());

    let missing = client.collection_info("no-such-collection").await;
    assert_eq!(status_code(missing.unwrap_err()), 5, "NOT_FOUND");
    let too_short = QueryPointsBuilder::new(collection)
        .query(vec![1.0])
        .using("dense");
    assert_eq!(
        status_code(client.query(too_short).await.unwrap_err()),
        3,
        "INVALID_ARGUMENT"
    );
    Ok(())
}

fn numeric_ids<'a>(ids: impl Iterator<Item = &'a Option<PointId>>) -> Vec<u64> {
    ids.map(
        |id| match id.as_ref().and_then(|id| id.point_id_options.as_ref()) {
            Some(PointIdOptions::Num(number)) => *number,
            other => panic!("not a numeric point ID: {other:?}"),
        },
    )
    .collect()
}

fn to_json(payload: &HashMap<String, Value>) -> serde_json::Value {
    Payload::from(payload.clone()).into()
}

async fn payload(
    client: &Qdrant,
    collection: &str,
    id: impl Into<PointId>,
) -> Result<serde_json::Value, Box<dyn Error>> {
    let request = GetPointsBuilder::new(collection, vec![id.into()]).with_payload(true);
    let points = client.get_points(request).await?.result;
    assert_eq!(points.len(), 1);
    Ok(to_json(&points[0].payload))
}

fn status_code(error: QdrantError) -> i32 {
    match error {
        QdrantError::ResponseError { status } => status.code().into(),
        other => panic!("expected an error response from the server: {other}"),
    }
}
