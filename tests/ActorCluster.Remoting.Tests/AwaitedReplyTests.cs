using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Proto;
using Proto.Remote;

namespace ActorCluster.Remoting.Tests;

/// <summary>The requests of a system share one sender, and differ only in their IDs.</summary>
public sealed class AwaitedReplyTests
{
    [Fact]
    public async Task Each_request_of_a_client_gets_its_own_reply()
    {
        await using var node = await TestNode.StartAsync();
        await using var client = await TestNode.StartClientAsync();
        var target = node.Of(node.SpawnEcho().Id);
        var futures = Enumerable.Range(0, 100).Select(_ => client.System.Root.GetFuture()).ToArray();

        foreach (var (number, future) in futures.Index()) client.System.Root.Request(target, new Int64Value { Value = number }, future.Pid);

        var replies = await Task.WhenAll(futures.Select(future => future.GetTask(Soon)));
        Assert.Equal(Enumerable.Range(0, 100), replies.Select(reply => (int)((Int64Value)Proto.MessageEnvelope.UnwrapMessage(reply)!).Value));
        Assert.Single(futures.DistinctBy(future => future.Pid.Id));
    }

    [Fact]
    public async Task A_late_or_second_reply_completes_no_other_request()
    {
        await using var node = await TestNode.StartAsync();
        var root = node.System.Root;
        var abandoned = root.GetFuture();
        await Assert.ThrowsAsync<TimeoutException>(() => abandoned.GetTask(new CancellationToken(canceled: true)));
        abandoned.Dispose();
        using var answered = root.GetFuture();
        using var waiting = root.GetFuture();

        root.Send(abandoned.Pid, "late");
        root.Send(answered.Pid, "first");
        root.Send(answered.Pid, "second");

        Assert.Equal("first", Proto.MessageEnvelope.UnwrapMessage(await answered.Task));
        Assert.Equal((false, false), (abandoned.Task.IsCompleted, waiting.Task.IsCompleted));
    }

    [Theory]
    [InlineData("$client/one", "actor", true)]
    [InlineData("member:1", "$client/one/actor", true)]
    [InlineData("$client/one-more", "actor", false)]
    [InlineData("$client/on", "actor", false)]
    [InlineData("member:1", "$client/one-more/actor", false)]
    [InlineData("member:1", "$client/one", false)]
    [InlineData("member:2", "$client/one/actor", false)]
    [InlineData("", "actor", false)]
    public void A_sender_belongs_to_a_client_only_under_its_whole_id(string address, string id, bool isOfClient) =>
        Assert.Equal(isOfClient, new IncomingConnection("one", null, null, null, Metadata.Empty).IsOfClient(new PID(address, id), "member:1"));
}
