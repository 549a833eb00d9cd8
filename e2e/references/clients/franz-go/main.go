// franz-go as an agent (agent.ts) with one operation, shareConsume: franz-go-agent BOOTSTRAP_SERVERS.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type request struct {
	ID   int
	Op   string
	Args struct {
		Group, Topic string
		Count        int
		RecordLimit  int32
	}
}

var statuses = map[string]kgo.AckStatus{
	"accept": kgo.AckAccept, "release": kgo.AckRelease, "reject": kgo.AckReject, "renew": kgo.AckRenew,
}

func shareConsume(req request) (deliveries []any, err error) {
	if req.Op != "shareConsume" {
		return nil, errors.New("this client has no " + req.Op)
	}
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	check := func(err error) {
		if err != nil {
			fail(err)
		}
	}
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ShareGroup(req.Args.Group),
		kgo.ConsumeTopics(req.Args.Topic),
		// Acknowledgements wait for the fetch in flight.
		kgo.FetchMaxWait(200 * time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) { check(results.Error()) }),
	}
	if req.Args.RecordLimit > 0 {
		options = append(options, kgo.ShareMaxRecords(req.Args.RecordLimit), kgo.ShareMaxRecordsStrict())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	for len(deliveries) < req.Args.Count && ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			count := record.DeliveryCount()
			deliveries = append(deliveries, map[string]any{"key": string(record.Key), "deliveryCount": count})
			status := statuses[strings.Split(string(record.Value), ",")[count-1]]
			record.Ack(status)
			if status == kgo.AckRenew {
				check(client.FlushAcks(ctx))
				record.Ack(kgo.AckAccept)
			}
		}
		check(client.FlushAcks(ctx))
	}
	return deliveries, context.Cause(ctx)
}

func main() {
	if len(os.Args) == 3 {
		forward(os.Args[1], os.Args[2])
	}
	var lock sync.Mutex
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var req request
		if input.Decode(&req) != nil {
			return
		}
		go func() {
			result, err := shareConsume(req)
			response := map[string]any{"id": req.ID, "result": result}
			if err != nil {
				response["error"] = err.Error()
			}
			lock.Lock()
			defer lock.Unlock()
			output.Encode(response)
		}()
	}
}
