using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Protocol.V1;
using Grpc.Net.Client;
using Service = ActorCluster.Protocol.V1;

namespace ActorCluster.Cluster.Tests.Applications;

public interface IStopwatch : IGrain
{
    /// <summary>Returns the time that the call has stated for its caller, which decides whether an overloaded grain rejects it.</summary>
    Task<uint> AwaitedMs();
}

public sealed class StopwatchGrain : Grain<TallyState>, IStopwatch
{
    public Task<uint> AwaitedMs() => Task.FromResult(Turn.Current!.Request.Call!.AwaitedMs);
}

/// <summary>Calls over HTTP and gRPC state how long their caller waits.</summary>
public sealed class ApiDeadlineTests
{
    const int DeadlineMs = 50_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_states_its_deadline(bool isOnApplicationNode)
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        await cluster.AddNodeAsync(node => node.DefaultTimeouts().Http().Kinds(isOnApplicationNode ? null : AddKind));
        var (listen, http) = (cluster.Addresses[1], cluster.HttpAddress(1));
        if (isOnApplicationNode) await cluster.AddShopAsync(kinds: AddKind);

        using var client = new HttpClient { DefaultRequestHeaders = { { "X-Deadline-Ms", $"{DeadlineMs}" } } };
        using var response = await UntilAsync(
            () => client.PostAsync($"http://{http}/v1/grains/stopwatch/a/AwaitedMs", content: null), attempt => attempt.IsSuccessStatusCode);
        Assert.InRange(int.Parse(await response.Content.ReadAsStringAsync(), CultureInfo.InvariantCulture), 1, DeadlineMs);

        using var channel = GrpcChannel.ForAddress($"http://{listen}");
        var call = new CallGrainRequest { Kind = "stopwatch", Identity = "a", Method = "AwaitedMs" };
        var reply = await new Service.Grains.GrainsClient(channel).CallAsync(call, deadline: DateTime.UtcNow.AddMilliseconds(DeadlineMs));
        Assert.InRange(int.Parse(reply.Json, CultureInfo.InvariantCulture), 1, DeadlineMs + 1_000);

        static void AddKind(GrainKinds kinds) => kinds.Add<StopwatchGrain>("stopwatch");
    }
}
