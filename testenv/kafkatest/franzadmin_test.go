package kafkatest_test

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// franzAdmin makes the requests that package kadm builds on. The client divides them among the brokers, splits the
// batched ones for older brokers, and merges the responses.
func franzAdmin(at kafkatest.Cluster, topics, groups []string) (feature.Admin, error) {
	c, err := kgo.NewClient(options(at)...)
	if err != nil {
		return feature.Admin{}, err
	}
	return feature.Admin{Close: c.Close, Calls: map[string]func(context.Context) (int64, error){
		"metadata": func(ctx context.Context) (int64, error) {
			request := kmsg.NewPtrMetadataRequest()
			for _, topic := range topics {
				request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
			}
			return franzSum(ctx, c, request, func(r *kmsg.MetadataResponse, add func(int64, int16)) {
				for _, t := range r.Topics {
					add(int64(len(t.Partitions)), t.ErrorCode)
				}
			})
		},
		"list-offsets": func(ctx context.Context) (int64, error) {
			request := kmsg.NewPtrListOffsetsRequest()
			for _, topic := range topics {
				t := kmsg.ListOffsetsRequestTopic{Topic: topic}
				for p := range int32(3) {
					t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: p, CurrentLeaderEpoch: -1, Timestamp: -1})
				}
				request.Topics = append(request.Topics, t)
			}
			return franzSum(ctx, c, request, func(r *kmsg.ListOffsetsResponse, add func(int64, int16)) {
				for _, t := range r.Topics {
					for _, p := range t.Partitions {
						add(p.Offset, p.ErrorCode)
					}
				}
			})
		},
		"fetch-offsets": func(ctx context.Context) (int64, error) {
			request := kmsg.NewPtrOffsetFetchRequest()
			for _, group := range groups {
				request.Groups = append(request.Groups, kmsg.OffsetFetchRequestGroup{Group: group})
			}
			return franzSum(ctx, c, request, func(r *kmsg.OffsetFetchResponse, add func(int64, int16)) {
				for _, g := range r.Groups {
					add(0, g.ErrorCode)
					for _, t := range g.Topics {
						for _, p := range t.Partitions {
							add(p.Offset, p.ErrorCode)
						}
					}
				}
			})
		},
		"find-coordinators": func(ctx context.Context) (int64, error) {
			return franzSum(ctx, c, &kmsg.FindCoordinatorRequest{CoordinatorKeys: slices.Clone(groups)}, func(r *kmsg.FindCoordinatorResponse, add func(int64, int16)) {
				for _, found := range r.Coordinators {
					add(1, found.ErrorCode)
				}
			})
		},
		"describe-groups": func(ctx context.Context) (int64, error) {
			return franzSum(ctx, c, &kmsg.DescribeGroupsRequest{Groups: slices.Clone(groups)}, func(r *kmsg.DescribeGroupsResponse, add func(int64, int16)) {
				for _, g := range r.Groups {
					add(1, g.ErrorCode)
				}
			})
		},
		"list-groups": func(ctx context.Context) (int64, error) {
			return franzSum(ctx, c, kmsg.NewPtrListGroupsRequest(), func(r *kmsg.ListGroupsResponse, add func(int64, int16)) {
				add(0, r.ErrorCode)
				for _, g := range r.Groups {
					if slices.Contains(groups, g.Group) {
						add(1, 0)
					}
				}
			})
		},
		"describe-configs": func(ctx context.Context) (int64, error) {
			request := kmsg.NewPtrDescribeConfigsRequest()
			for _, topic := range topics {
				request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
					ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{"retention.ms"},
				})
			}
			return franzSum(ctx, c, request, func(r *kmsg.DescribeConfigsResponse, add func(int64, int16)) {
				for _, resource := range r.Resources {
					add(int64(len(resource.Configs)), resource.ErrorCode)
				}
			})
		},
	}}, nil
}

// franzSum makes a request, and adds up the numbers and error codes that read finds in the response.
func franzSum[R kmsg.Response](ctx context.Context, c *kgo.Client, request kmsg.Request, read func(R, func(n int64, code int16))) (sum int64, err error) {
	response, err := c.Request(ctx, request)
	if err != nil {
		return 0, err
	}
	read(response.(R), func(n int64, code int16) { sum, err = sum+n, errors.Join(err, kerr.ErrorForCode(code)) })
	return sum, err
}
