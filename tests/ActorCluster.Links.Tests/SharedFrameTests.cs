using System.Net;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Links.Tests;

/// <summary>A member gets the responses to its grain calls on the link that the called node has to it.</summary>
public sealed class SharedFrameTests : IAsyncLifetime
{
    LinkedNode _caller = null!;
    LinkedNode _called = null!;

    /// <summary>Carries the link from the called node to the caller.</summary>
    TcpRelay _back = null!;

    public async Task InitializeAsync()
    {
        _caller = await LinkedNode.StartAsync();
        _back = new TcpRelay(IPEndPoint.Parse(_caller.Address));
        _called = await LinkedNode.StartAsync(new LinkOptions { ConnectTimeout = WaitTimeout, Via = _ => _back.Address });
        _called.Links.Handlers.Answer(LinkMessage.ContentOneofCase.GrainRequest, Echo, forClients: true);
    }

    public async Task DisposeAsync()
    {
        await _caller.DisposeAsync();
        await _called.DisposeAsync();
        _back.Dispose();
    }

    [Theory]
    [InlineData("ordinary", true)]
    [InlineData("without a link", false)]
    [InlineData("from a client", false)]
    [InlineData("retry", false)]
    [InlineData("large", false)]
    public async Task A_small_response_to_a_member_joins_an_existing_link(string call, bool isShared)
    {
        if (call != "without a link") await ConnectBackAsync();
        if (call == "from a client") _caller.Links.IntroduceAs(address: "", "client");
        var message = ByteString.CopyFrom(new byte[call == "large" ? new LinkOptions().FrameBytes : 100]);

        var response = await CallAsync(new GrainCall { Message = message, Repeated = call == "retry" });

        Assert.Equal((message, isShared), (response.Message?.GrainReply.Message, response.Message?.Channel != 0));
    }

    [Fact]
    public async Task A_response_that_the_link_loses_ends_its_request_without_a_timeout()
    {
        await ConnectBackAsync();
        _back.Forget();
        var lost = CallAsync(new GrainCall());

        // The connection has ordered this request after the call, so the lost response has been queued.
        await _caller.Links.AskAsync(_called.Address, LinkedNode.Get("after"), WaitTimeout, CancellationToken.None);
        _back.Cut();

        var response = await lost;
        Assert.Equal(LinkOutcome.Unknown, response.Outcome);
        Assert.Contains("was lost", response.Why, StringComparison.Ordinal);
        await UntilAsync(() => CallAsync(new GrainCall()), later => later is { Outcome: LinkOutcome.Answered, Message.Channel: 0 });
    }

    [Fact]
    public async Task A_response_for_an_earlier_process_at_the_address_ends_no_request()
    {
        await ConnectBackAsync();
        var held = new TaskCompletionSource<LinkMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        var number = new TaskCompletionSource<(ulong, uint)>(TaskCreationOptions.RunContinuationsAsynchronously);
        _called.Links.Handlers.Answer(LinkMessage.ContentOneofCase.GrainRequest, (from, request) =>
        {
            number.SetResult((from.Channel, request.Question));
            return new(held.Task);
        });
        var call = CallAsync(new GrainCall());
        var (channel, question) = await number.Task;

        _called.Links.Send(_caller.Address, new LinkMessage { Channel = channel ^ 1, Question = question, GrainReply = Reply("stale") });
        held.SetResult(new LinkMessage { GrainReply = Reply("own") });

        Assert.Equal("own", (await call).Message?.GrainReply.MessageType);

        static GrainReply Reply(string type) => new() { MessageType = type };
    }

    [Fact]
    public async Task A_member_with_a_link_back_gets_the_response_to_its_ping()
    {
        await ConnectBackAsync();
        await CallAsync(new GrainCall());
        var stamp = new SupportStamp { Node = 2, Incarnation = 1, Counter = 5 };
        _called.Links.ReadStamp = () => stamp;
        var read = _caller.Links.Reads.Begin(partition: 1);

        ((IPingedNodes)_caller.Links).Ping(_called.Address, read.Number);

        var condition = new ReadCondition { Needed = 1, Stamps = { stamp } };
        await UntilAsync(() => _caller.Links.Reads.VerifyAsync(read, condition).AsTask(), holds => holds);
    }

    async Task ConnectBackAsync()
    {
        var response = await _called.Links.AskAsync(_caller.Address, LinkedNode.Get("connect"), WaitTimeout, CancellationToken.None);
        Assert.Equal(LinkOutcome.Answered, response.Outcome);
    }

    Task<LinkAnswer> CallAsync(GrainCall call) =>
        _caller.Links.AskAsync(_called.Address, new() { GrainRequest = new() { Call = call } }, WaitTimeout, CancellationToken.None).AsTask();

    static ValueTask<LinkMessage> Echo(LinkPeer from, LinkMessage request) =>
        new(new LinkMessage { GrainReply = new GrainReply { Message = request.GrainRequest.Call.Message } });
}
