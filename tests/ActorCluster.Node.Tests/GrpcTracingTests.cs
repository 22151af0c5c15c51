using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Protocol.V1;
using Grpc.Core;
using Service = ActorCluster.Protocol.V1.Grains;

namespace ActorCluster.Node.Tests;

[Collection(nameof(OpenListeners))]
public sealed class GrpcTracingTests(OpenListeners node)
{
    [Fact]
    public async Task A_grain_call_continues_the_trace_of_its_gRPC_caller()
    {
        var trace = ActivityTraceId.CreateRandom();
        var spans = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ActorCluster.Grains",
            Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStarted = activity => spans.Enqueue($"{activity.TraceId} {activity.OperationName}"),
        };
        ActivitySource.AddActivityListener(listener);

        var headers = new Metadata { { "traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01" } };
        var call = new CallGrainRequest { Kind = "counter", Identity = "traced", Method = "CounterGet", Json = "{}" };
        await new Service.GrainsClient(node.Grpc).CallAsync(call, headers, DateTime.UtcNow.AddSeconds(60));

        Assert.Contains($"{trace} call counter", spans);
    }
}
