package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// See forwarding-services.ts.
func forward(servers, name string) {
	seeds := kgo.SeedBrokers(strings.Split(servers, ",")...)
	client, err := kgo.NewClient(seeds, kgo.ConsumerGroup(name), kgo.ConsumeTopics("in"))
	if err != nil {
		panic(err)
	}
	for ctx := context.Background(); ; {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Println("failed", err) })
		for _, record := range fetches.Records() {
			fmt.Println("read", string(record.Value))
			client.Produce(ctx, &kgo.Record{Topic: "out", Value: fmt.Appendf(nil, "%s %s", name, record.Value)}, nil)
		}
	}
}
