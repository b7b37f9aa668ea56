// SPDX-License-Identifier: Apache-2.0

// Runs typical usage scenarios with the official Go client. Usage: client-check PORT COLLECTION SCENARIO.
// Exits with status 1 if a response is wrong.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const uuid = "58384991-3295-4e21-b711-fd3b94fa73e3"

// products is a client bound to one collection.
type products struct {
	*qdrant.Client
	name string
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(arguments []string) error {
	if len(arguments) != 3 {
		return errors.New("usage: client-check PORT COLLECTION SCENARIO")
	}
	port, err := strconv.Atoi(arguments[0])
	if err != nil {
		return err
	}
	client, err := qdrant.NewClient(&qdrant.Config{Host: "127.0.0.1", Port: port})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	p := products{client, arguments[1]}
	scenario, known := map[string]func(context.Context) error{
		"search": p.search, "changes": p.changes, "service": p.service,
	}[arguments[2]]
	if !known {
		return fmt.Errorf("unknown scenario %s", arguments[2])
	}
	if err := p.fill(ctx); err != nil {
		return err
	}
	if err := scenario(ctx); err != nil {
		return err
	}
	if err := client.DeleteCollection(ctx, p.name); err != nil {
		return err
	}
	exists, err := client.CollectionExists(ctx, p.name)
	return expect("collection exists after deletion", exists, false, err)
}

// fill creates five products with a dense and a sparse vector each, and payload indexes for the filters.
func (p products) fill(ctx context.Context) error {
	err := p.CreateCollection(ctx, &qdrant.CreateCollection{
		CollectionName: p.name,
		VectorsConfig: qdrant.NewVectorsConfigMap(map[string]*qdrant.VectorParams{
			"dense": {Size: 4, Distance: qdrant.Distance_Dot},
		}),
		SparseVectorsConfig: qdrant.NewSparseVectorsConfig(map[string]*qdrant.SparseVectorParams{"words": {}}),
	})
	if err != nil {
		return err
	}
	_, err = p.Upsert(ctx, &qdrant.UpsertPoints{
		CollectionName: p.name,
		Wait:           qdrant.PtrOf(true),
		Points: []*qdrant.PointStruct{
			product(1, []float32{1, 0, 0, 0}, []uint32{1}, []float32{1}, "red", 10),
			product(2, []float32{0.9, 0.1, 0, 0}, []uint32{2}, []float32{1}, "blue", 20),
			product(3, []float32{0, 1, 0, 0}, []uint32{1, 3}, []float32{2, 1}, "red", 30),
			product(4, []float32{0, 0, 1, 0}, []uint32{4}, []float32{1}, "green", 40),
			product(5, []float32{0, 0, 0, 1}, []uint32{3}, []float32{1}, "red", 50),
		},
	})
	if err != nil {
		return err
	}
	for field, kind := range map[string]qdrant.FieldType{
		"color": qdrant.FieldType_FieldTypeKeyword, "price": qdrant.FieldType_FieldTypeInteger,
	} {
		_, err := p.CreateFieldIndex(ctx, &qdrant.CreateFieldIndexCollection{
			CollectionName: p.name, FieldName: field, FieldType: &kind, Wait: qdrant.PtrOf(true),
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func product(id uint64, dense []float32, words []uint32, weights []float32, color string, price int) *qdrant.PointStruct {
	return &qdrant.PointStruct{
		Id: qdrant.NewIDNum(id),
		Vectors: qdrant.NewVectorsMap(map[string]*qdrant.Vector{
			"dense": qdrant.NewVectorDense(dense),
			"words": qdrant.NewVectorSparse(words, weights),
		}),
		Payload: qdrant.NewValueMap(map[string]any{"color": color, "price": price}),
	}
}

func (p products) search(ctx context.Context) error {
	nearest, err := p.Query(ctx, &qdrant.QueryPoints{
		CollectionName: p.name,
		Query:          qdrant.NewQuery(1, 0, 0, 0),
		Using:          qdrant.PtrOf("dense"),
		Limit:          qdrant.PtrOf(uint64(2)),
	})
	if err := expect("nearest", numericIDs(nearest), []uint64{1, 2}, err); err != nil {
		return err
	}

	filtered, err := p.Query(ctx, &qdrant.QueryPoints{
		CollectionName: p.name,
		Query:          qdrant.NewQuery(0.1, 1, 0, 0.5),
		Using:          qdrant.PtrOf("dense"),
		Filter: &qdrant.Filter{Must: []*qdrant.Condition{
			qdrant.NewMatch("color", "red"),
			qdrant.NewRange("price", &qdrant.Range{Gte: qdrant.PtrOf(20.0)}),
		}},
		WithPayload: qdrant.NewWithPayload(true),
	})
	if err := expect("filtered", numericIDs(filtered), []uint64{3, 5}, err); err != nil {
		return err
	}
	if err := expectPayload(filtered[0].GetPayload(), map[string]any{"color": "red", "price": 30}); err != nil {
		return err
	}

	hybrid, err := p.Query(ctx, &qdrant.QueryPoints{
		CollectionName: p.name,
		Prefetch: []*qdrant.PrefetchQuery{
			{Query: qdrant.NewQuery(1, 0, 0, 0), Using: qdrant.PtrOf("dense"), Limit: qdrant.PtrOf(uint64(2))},
			{
				Query: qdrant.NewQuerySparse([]uint32{1}, []float32{1}),
				Using: qdrant.PtrOf("words"),
				Limit: qdrant.PtrOf(uint64(2)),
			},
		},
		Query: qdrant.NewQueryFusion(qdrant.Fusion_RRF),
	})
	if err := expect("hybrid", numericIDs(hybrid), []uint64{1, 3, 2}, err); err != nil {
		return err
	}
	near := math.Abs(float64(hybrid[0].GetScore())-5.0/6) < 1e-5
	return expect(fmt.Sprintf("fused score %v near 5/6", hybrid[0].GetScore()), near, true, nil)
}

func (p products) changes(ctx context.Context) error {
	if err := p.scrollAll(ctx); err != nil {
		return err
	}
	if err := p.changePayloads(ctx); err != nil {
		return err
	}

	nested := map[string]any{"list": []any{true, 1, "x"}, "nested": map[string]any{"half": 0.5}, "none": nil}
	_, err := p.Upsert(ctx, &qdrant.UpsertPoints{
		CollectionName: p.name,
		Wait:           qdrant.PtrOf(true),
		Points: []*qdrant.PointStruct{{
			Id:      qdrant.NewID(uuid),
			Vectors: qdrant.NewVectorsMap(map[string]*qdrant.Vector{"dense": qdrant.NewVector(1, 1, 1, 1)}),
			Payload: qdrant.NewValueMap(nested),
		}},
	})
	if err != nil {
		return err
	}
	if err := p.expectStored(ctx, qdrant.NewID(uuid), nested); err != nil {
		return err
	}

	for _, selector := range []*qdrant.PointsSelector{
		qdrant.NewPointsSelectorFilter(&qdrant.Filter{Must: []*qdrant.Condition{qdrant.NewMatch("color", "blue")}}),
		qdrant.NewPointsSelector(qdrant.NewIDNum(1)),
	} {
		_, err := p.Delete(ctx, &qdrant.DeletePoints{CollectionName: p.name, Points: selector, Wait: qdrant.PtrOf(true)})
		if err != nil {
			return err
		}
	}
	left, err := p.Count(ctx, &qdrant.CountPoints{CollectionName: p.name, Exact: qdrant.PtrOf(true)})
	return expect("remaining points", left, uint64(4), err)
}

func (p products) scrollAll(ctx context.Context) error {
	var seen []uint64
	request := &qdrant.ScrollPoints{CollectionName: p.name, Limit: qdrant.PtrOf(uint32(2))}
	for {
		page, next, err := p.ScrollAndOffset(ctx, request)
		if err != nil {
			return err
		}
		seen = append(seen, numericIDs(page)...)
		if next == nil {
			return expect("scrolled", seen, []uint64{1, 2, 3, 4, 5}, nil)
		}
		request.Offset = next
	}
}

func (p products) changePayloads(ctx context.Context) error {
	wait := qdrant.PtrOf(true)
	_, err := p.SetPayload(ctx, &qdrant.SetPayloadPoints{
		CollectionName: p.name, Wait: wait, Payload: qdrant.NewValueMap(map[string]any{"sold": true}),
		PointsSelector: qdrant.NewPointsSelector(qdrant.NewIDNum(1), qdrant.NewIDNum(2)),
	})
	if err != nil {
		return err
	}
	_, err = p.OverwritePayload(ctx, &qdrant.SetPayloadPoints{
		CollectionName: p.name, Wait: wait, Payload: qdrant.NewValueMap(map[string]any{"color": "black"}),
		PointsSelector: qdrant.NewPointsSelector(qdrant.NewIDNum(3)),
	})
	if err != nil {
		return err
	}
	_, err = p.DeletePayload(ctx, &qdrant.DeletePayloadPoints{
		CollectionName: p.name, Wait: wait, Keys: []string{"price"},
		PointsSelector: qdrant.NewPointsSelector(qdrant.NewIDNum(4)),
	})
	if err != nil {
		return err
	}
	_, err = p.ClearPayload(ctx, &qdrant.ClearPayloadPoints{
		CollectionName: p.name, Wait: wait, Points: qdrant.NewPointsSelector(qdrant.NewIDNum(5)),
	})
	if err != nil {
		return err
	}
	for id, payload := range map[uint64]map[string]any{
		1: {"color": "red", "price": 10, "sold": true},
		3: {"color": "black"},
		4: {"color": "green"},
		5: {},
	} {
		if err := p.expectStored(ctx, qdrant.NewIDNum(id), payload); err != nil {
			return err
		}
	}
	return nil
}

func (p products) service(ctx context.Context) error {
	health, err := p.HealthCheck(ctx)
	if err := expect("version 1.20", strings.HasPrefix(health.GetVersion(), "1.20."), true, err); err != nil {
		return err
	}
	info, err := p.GetCollectionInfo(ctx, p.name)
	if err := expect("points", info.GetPointsCount(), uint64(5), err); err != nil {
		return err
	}
	kind := info.GetPayloadSchema()["color"].GetDataType()
	if err := expect("index", kind, qdrant.PayloadSchemaType_Keyword, nil); err != nil {
		return err
	}
	cluster, err := p.GetCollectionsClient().CollectionClusterInfo(
		ctx, &qdrant.CollectionClusterInfoRequest{CollectionName: p.name})
	if err := expect("shards", len(cluster.GetLocalShards()), 1, err); err != nil {
		return err
	}
	if err := p.CreateAlias(ctx, p.name+"-alias", p.name); err != nil {
		return err
	}
	count, err := p.Count(ctx, &qdrant.CountPoints{CollectionName: p.name + "-alias", Exact: qdrant.PtrOf(true)})
	if err := expect("points through the alias", count, uint64(5), err); err != nil {
		return err
	}
	if err := p.DeleteAlias(ctx, p.name+"-alias"); err != nil {
		return err
	}
	if err := p.snapshots(ctx); err != nil {
		return err
	}

	_, err = p.GetCollectionInfo(ctx, "no-such-collection")
	if err := expect("a missing collection", status.Code(err), codes.NotFound, nil); err != nil {
		return err
	}
	_, err = p.Query(ctx, &qdrant.QueryPoints{
		CollectionName: p.name, Query: qdrant.NewQuery(1), Using: qdrant.PtrOf("dense"),
	})
	return expect("a vector with too few dimensions", status.Code(err), codes.InvalidArgument, nil)
}

func (p products) snapshots(ctx context.Context) error {
	created, err := p.CreateSnapshot(ctx, p.name)
	if err != nil {
		return err
	}
	listed, err := p.ListSnapshots(ctx, p.name)
	if err := expect("snapshots", len(listed), 1, err); err != nil {
		return err
	}
	if err := expect("snapshot", listed[0].GetName(), created.GetName(), nil); err != nil {
		return err
	}
	if err := p.DeleteSnapshot(ctx, p.name, created.GetName()); err != nil {
		return err
	}
	listed, err = p.ListSnapshots(ctx, p.name)
	return expect("snapshots after the deletion", len(listed), 0, err)
}

func (p products) expectStored(ctx context.Context, id *qdrant.PointId, payload map[string]any) error {
	found, err := p.Get(ctx, &qdrant.GetPoints{
		CollectionName: p.name, Ids: []*qdrant.PointId{id}, WithPayload: qdrant.NewWithPayload(true),
	})
	if err := expect("points retrieved by ID", len(found), 1, err); err != nil {
		return err
	}
	return expectPayload(found[0].GetPayload(), payload)
}

func expectPayload(found map[string]*qdrant.Value, want map[string]any) error {
	// Protobuf values cannot be compared directly, so wrap them in a message and use proto.Equal.
	if proto.Equal(&qdrant.Struct{Fields: found}, &qdrant.Struct{Fields: qdrant.NewValueMap(want)}) {
		return nil
	}
	return fmt.Errorf("payload: got %v, want %v", found, want)
}

func numericIDs[Point interface{ GetId() *qdrant.PointId }](points []Point) []uint64 {
	var ids []uint64
	for _, point := range points {
		ids = append(ids, point.GetId().GetNum())
	}
	return ids
}

func expect(what string, found, want any, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if !reflect.DeepEqual(found, want) {
		return fmt.Errorf("%s: got %v, want %v", what, found, want)
	}
	return nil
}
