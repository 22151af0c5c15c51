using System.IO.Pipelines;
using ActorCluster.Links.Direct;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Links.Tests;

public sealed class DirectLinkTests : IDisposable
{
    static readonly LinkOptions Options = new() { ConnectTimeout = WaitTimeout };

    readonly Pipe _incoming = new(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
    readonly MemoryStream _sent = new();
    readonly FakeTimeProvider _time = new();
    readonly FrameStream _frames;

    public DirectLinkTests() => _frames = new FrameStream(_incoming.Reader, _sent, Options, _time);

    public void Dispose()
    {
        _frames.Dispose();
        _sent.Dispose();
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_link_is_direct_if_both_sides_support_that_and_uses_grpc_otherwise(bool callerIsNew, bool nodeIsNew)
    {
        await using var node = await LinkedNode.StartAsync(Options with { IsDirect = nodeIsNew });
        var caller = new LinkCaller(Options with { IsDirect = callerIsNew }, () => new LinkGreeting { SystemId = "client" }, TimeProvider.System);
        await using var connection = await caller.ConnectAsync(node.Address, CancellationToken.None);

        await connection.Requests.WriteAsync(new LinkFrame { Messages = { new LinkMessage(LinkedNode.Get("apple")) { Question = 1 } } });

        Assert.True(await connection.Answers.MoveNext(CancellationToken.None).WaitAsync(WaitTimeout));
        Assert.Equal("apple", connection.Answers.Current.Messages.Single().KvReply.Value.ToStringUtf8());
        Assert.Equal(callerIsNew && nodeIsNew, connection.Answers is FrameStream);
    }

    [Fact]
    public async Task A_rejected_caller_learns_the_reason()
    {
        await using var caller = await LinkedNode.StartAsync();
        await using var node = await LinkedNode.StartAsync();
        node.Links.Refusal = _ => "it was removed";

        var answer = await caller.Links.AskAsync(node.Address, LinkedNode.Get("apple"), WaitTimeout, CancellationToken.None);

        Assert.Equal((LinkOutcome.NotSent, "not reachable (it was removed)"), (answer.Outcome, answer.Why));
    }

    [Fact]
    public async Task A_frame_that_arrives_byte_by_byte_after_a_ping_is_read_whole()
    {
        var frame = new LinkFrame { Messages = { LinkedNode.Get("apple") } };
        byte[] bytes = [.. BitConverter.GetBytes(-1), .. BitConverter.GetBytes(frame.CalculateSize()), .. frame.ToByteArray()];
        var reading = _frames.MoveNext(CancellationToken.None);
        foreach (var next in bytes.Chunk(1)) await _incoming.Writer.WriteAsync(next);

        Assert.True(await reading.WaitAsync(WaitTimeout));
        Assert.Equal(frame, _frames.Current);
        Assert.Equal(BitConverter.GetBytes(-2), _sent.ToArray());
    }

    [Theory]
    [InlineData(65 * 1024)]
    [InlineData(-3)]
    public async Task A_greeting_that_is_too_large_is_rejected_before_it_is_read(int length)
    {
        await _incoming.Writer.WriteAsync(BitConverter.GetBytes(length));
        var error = await Assert.ThrowsAsync<IOException>(() => _frames.MoveNext(CancellationToken.None));
        Assert.Contains("the limit is 65536", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_lasts_while_pings_get_responses_and_ends_when_they_do_not()
    {
        var reading = _frames.MoveNext(CancellationToken.None);
        for (var pings = 1; pings <= 10; pings++)
        {
            _time.Advance(2 * Options.PingDelay);
            Assert.Equal(pings * sizeof(int), _sent.Length);
            await _incoming.Writer.WriteAsync(BitConverter.GetBytes(-2));
        }

        Assert.False(reading.IsCompleted);
        _time.Advance((2 * Options.PingDelay) + Options.PingTimeout);
        Assert.Contains("ping", (await Assert.ThrowsAsync<IOException>(() => reading.WaitAsync(WaitTimeout))).Message, StringComparison.Ordinal);
    }
}
