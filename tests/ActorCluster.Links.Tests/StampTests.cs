using System.Threading.Channels;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Grpc.Core;

namespace ActorCluster.Links.Tests;

public sealed class StampTests
{
    [Fact]
    public async Task No_call_has_a_stamp_that_was_read_before_the_call_was_queued()
    {
        const uint Calls = 3;
        using var stop = new CancellationTokenSource();
        var frames = new FrameLog();
        var queued = 0u;
        SendQueue? queue = null;
        queue = new SendQueue(new LinkOptions(), readStamp: ReadStampAndCall);
        Enqueue();
        var writing = queue.WriteAsync(frames, stop.Token);

        for (var call = 1u; call <= Calls; call++)
        {
            var frame = await frames.Written.Reader.ReadAsync();
            Assert.Equal((call, call), (Assert.Single(frame.Messages).Question, frame.Stamp.Counter));
        }

        await stop.CancelAsync();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        void Enqueue() => queue!.Add(Call(++queued), new PendingRequest(queued, []));

        // The next call arrives at the worst moment, just after the stamp has been read.
        SupportStamp ReadStampAndCall()
        {
            var stamp = new SupportStamp { Counter = queued };
            if (queued < Calls) Enqueue();
            return stamp;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_stamp_of_a_member_reaches_the_handler(bool isMember)
    {
        await using var leader = await LinkedNode.StartAsync();
        await using var caller = await LinkedNode.StartAsync();
        var stamp = new SupportStamp { Node = 2, Incarnation = 1, Counter = 5 };
        caller.Links.ReadStamp = () => stamp;
        if (!isMember) caller.Links.IntroduceAs(address: "", "client");
        SupportStamp? received = null;
        leader.Links.Handlers.Answer(LinkMessage.ContentOneofCase.GrainRequest, Respond, forClients: true);

        var response = await caller.Links.AskAsync(leader.Address, Call(0), WaitTimeout, CancellationToken.None);

        Assert.Equal((LinkOutcome.Answered, isMember ? stamp : null), (response.Outcome, received));

        ValueTask<LinkMessage> Respond(LinkPeer from, LinkMessage request)
        {
            received = request.Stamp;
            return new(new LinkMessage());
        }
    }

    [Fact]
    public async Task A_node_responds_to_a_ping_without_a_request()
    {
        await using var follower = await LinkedNode.StartAsync();
        await using var caller = await LinkedNode.StartAsync();
        var stamp = new SupportStamp { Node = 2, Incarnation = 1, Counter = 5 };
        follower.Links.ReadStamp = () => stamp;
        await caller.Links.AskAsync(follower.Address, LinkedNode.Get("connect"), WaitTimeout, CancellationToken.None);
        var read = caller.Links.Reads.Begin(partition: 1);

        ((IPingedNodes)caller.Links).Ping(follower.Address, read.Number);

        var condition = new ReadCondition { Needed = 1, Stamps = { stamp } };
        await Wait.UntilAsync(
            () => caller.Links.Reads.VerifyAsync(read, condition).AsTask() is { IsCompleted: true, Result: true }, () => "No stamp has arrived.");
    }

    static LinkMessage Call(uint number) => new() { Question = number, GrainRequest = new CallGrain() };

    sealed class FrameLog : IAsyncStreamWriter<LinkFrame>
    {
        public Channel<LinkFrame> Written { get; } = Channel.CreateUnbounded<LinkFrame>();

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(LinkFrame message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(LinkFrame message, CancellationToken cancellationToken) =>
            Written.Writer.WriteAsync(message.Clone(), cancellationToken).AsTask();
    }
}
