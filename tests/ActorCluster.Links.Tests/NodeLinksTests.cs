using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Raft;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections.Features;
using Proto;
using Proto.Remote;

namespace ActorCluster.Links.Tests;

public sealed class NodeLinksTests
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_target_node_responds_to_a_request()
    {
        await using var asker = await LinkedNode.StartAsync();
        await using var asked = await LinkedNode.StartAsync();

        var answer = await asker.Links.AskAsync(asked.Address, LinkedNode.Get("apple"), Patience, CancellationToken.None);

        Assert.Equal((LinkOutcome.Answered, "apple"), (answer.Outcome, answer.Message!.KvReply.Value.ToStringUtf8()));
    }

    [Fact]
    public async Task A_request_to_the_local_node_respects_its_deadline()
    {
        await using var node = await LinkedNode.StartAsync();
        var asked = new TaskCompletionSource();
        var never = new TaskCompletionSource<LinkMessage>();
        node.Links.Handlers.Answer(LinkMessage.ContentOneofCase.GetRoutes, (_, _) =>
        {
            asked.SetResult();
            return new ValueTask<LinkMessage>(never.Task);
        });
        using var deadline = new CancellationTokenSource();

        var answer = node.Links.AskAsync(node.Address, new LinkMessage { GetRoutes = new GetRoutes() }, Patience, deadline.Token);
        await asked.Task;
        await deadline.CancelAsync();

        Assert.Equal(LinkOutcome.Unknown, (await answer.AsTask().WaitAsync(Patience)).Outcome);
    }

    /// <summary>A handler has the same deadline as its caller, so either of them can notice it first.</summary>
    [Theory]
    [InlineData(typeof(TimeoutException))]
    [InlineData(typeof(OperationCanceledException))]
    public async Task A_local_handler_that_times_out_gives_an_unknown_outcome(Type thrown)
    {
        await using var node = await LinkedNode.StartAsync();
        var error = (Exception)System.Activator.CreateInstance(thrown)!;
        node.Links.Handlers.Answer(Content.GetRoutes, (_, _) => ValueTask.FromException<LinkMessage>(error));

        var answer = await node.Links.AskAsync(node.Address, new LinkMessage { GetRoutes = new GetRoutes() }, Patience, CancellationToken.None);

        Assert.Equal(LinkOutcome.Unknown, answer.Outcome);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task G6_A_request_that_ended_as_not_sent_is_not_sent_later(bool callerGivesUp)
    {
        await using var asker = await LinkedNode.StartAsync(new LinkOptions { ConnectTimeout = Patience });
        await using var asked = await LinkedNode.StartAsync();
        using var mayGreet = new ManualResetEventSlim();
        asked.Links.Refusal = _ => mayGreet.Wait(Patience) ? null : "the test is over";
        var arrived = 0;
        asked.Links.Handlers.Answer(Content.Locate, (_, _) =>
        {
            arrived++;
            return ValueTask.FromResult(new LinkMessage { Located = new Located() });
        });

        var early = await asker.Links.AskAsync(
            asked.Address, new LinkMessage { Locate = new Locate() }, callerGivesUp ? Patience : TimeSpan.Zero, new CancellationToken(callerGivesUp));
        mayGreet.Set();
        var behindIt = await asker.Links.AskAsync(asked.Address, LinkedNode.Get("x"), Patience, CancellationToken.None);

        Assert.Equal((LinkOutcome.NotSent, LinkOutcome.Answered, 0), (early.Outcome, behindIt.Outcome, arrived));
    }

    [Fact]
    public async Task Messages_of_a_lane_arrive_in_order_and_identify_their_sender()
    {
        await using var sender = await LinkedNode.StartAsync();
        await using var receiver = await LinkedNode.StartAsync();
        var arrived = Channel.CreateUnbounded<(string From, ulong Term)>();
        receiver.Links.Handlers.Take(Content.Raft, (from, message) => arrived.Writer.TryWrite((from.Address, message.Raft.Term)));

        for (ulong term = 1; term <= 5000; term++)
            sender.Links.Send(receiver.Address, new LinkMessage { Raft = new RaftMessage { Term = term } }, LinkLane.Urgent);

        for (ulong term = 1; term <= 5000; term++)
            Assert.Equal((sender.Address, term), await arrived.Reader.ReadAsync().AsTask().WaitAsync(Patience));
    }

    [Fact]
    public async Task A_request_to_a_node_that_crashes_fails_immediately_with_an_unknown_outcome()
    {
        await using var asker = await LinkedNode.StartAsync();
        var asked = await LinkedNode.StartAsync();
        var arrived = new TaskCompletionSource();
        asked.Links.Handlers.Answer(Content.GrainRequest, (_, _) =>
        {
            arrived.SetResult();
            return new ValueTask<LinkMessage>(new TaskCompletionSource<LinkMessage>().Task);
        });
        var down = NextChange(asker, isUp: false);

        var answer =
            asker.Links.AskAsync(asked.Address, new LinkMessage { GrainRequest = new CallGrain() }, TimeSpan.FromMinutes(5), CancellationToken.None)
                .AsTask();
        await arrived.Task.WaitAsync(Patience);
        await asked.DisposeAsync();

        Assert.Equal(LinkOutcome.Unknown, (await answer.WaitAsync(Patience)).Outcome);
        Assert.Equal(asked.Address, (await down.WaitAsync(Patience)).Address);
        var next = await asker.Links.AskAsync(asked.Address, LinkedNode.Get("x"), TimeSpan.FromMinutes(5), CancellationToken.None).AsTask().WaitAsync(
            Patience);
        Assert.Equal(LinkOutcome.NotSent, next.Outcome);
    }

    /// <summary>Proto.Remote waits up to five seconds for its server's streams to end.</summary>
    [Fact]
    public async Task A_remote_that_stops_does_not_wait_for_the_links_of_others()
    {
        var inbound = new ConcurrentQueue<(IConnectionLifetimeNotificationFeature Lifetime, Task Served)>();
        await using var asker = await LinkedNode.StartAsync();
        await using var asked = await LinkedNode.StartAsync(listener: listen => listen.Use(serve => connection =>
        {
            var served = new TaskCompletionSource<Task>();
            inbound.Enqueue((connection.Features.Get<IConnectionLifetimeNotificationFeature>()!, served.Task.Unwrap()));
            served.SetResult(serve(connection));
            return served.Task.Unwrap();
        }));
        await asker.Links.AskAsync(asked.Address, LinkedNode.Get("x"), Patience, CancellationToken.None);
        var connections = inbound.ToList();
        Assert.NotEmpty(connections);

        // A stopping server makes this request too, but aborts the connections after a timeout, which would hide a link that ignores it.
        foreach (var connection in connections) connection.Lifetime.RequestClose();

        await Task.WhenAll(connections.Select(connection => connection.Served)).WaitAsync(Patience);
        await asked.System.Remote().ShutdownAsync().WaitAsync(Patience);
    }

    [Fact]
    public async Task A_node_that_comes_back_at_its_address_is_reached_again()
    {
        await using var asker = await LinkedNode.StartAsync();
        var port = Ports.Take();
        var asked = await LinkedNode.StartAsync(port: port);
        await asker.Links.AskAsync(asked.Address, LinkedNode.Get("x"), Patience, CancellationToken.None);
        var down = NextChange(asker, isUp: false);
        await asked.DisposeAsync();
        await down.WaitAsync(Patience);
        var up = NextChange(asker, isUp: true);

        await using var again = await LinkedNode.StartAsync(port: port);

        // Links connect on demand: the first request that finds no connection triggers a reconnect.
        Assert.Equal(LinkOutcome.NotSent, (await asker.Links.AskAsync(again.Address, LinkedNode.Get("x"), Patience, CancellationToken.None)).Outcome);
        await up.WaitAsync(Patience);
        Assert.Equal(
            LinkOutcome.Answered,
            (await asker.Links.AskAsync(again.Address, LinkedNode.Get("x"), Patience, CancellationToken.None)).Outcome);
    }

    [Fact]
    public async Task A_port_that_accepts_but_never_responds_times_out()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var asker = await LinkedNode.StartAsync(new LinkOptions { ConnectTimeout = TimeSpan.FromMilliseconds(300) });

        var mute = asker.Links.AskAsync(silent.LocalEndpoint.ToString()!, LinkedNode.Get("x"), TimeSpan.FromMinutes(5), CancellationToken.None);

        Assert.Equal(LinkOutcome.NotSent, (await mute.AsTask().WaitAsync(Patience)).Outcome);
    }

    [Fact]
    public async Task A_port_that_accepts_but_never_responds_delays_no_other_peer()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var longWait = TimeSpan.FromMinutes(5);
        await using var asker = await LinkedNode.StartAsync(new LinkOptions { ConnectTimeout = longWait });
        await using var asked = await LinkedNode.StartAsync(new LinkOptions { ConnectTimeout = Patience });

        var mute = asker.Links.AskAsync(silent.LocalEndpoint.ToString()!, LinkedNode.Get("x"), longWait, CancellationToken.None).AsTask();
        var answer = await asker.Links.AskAsync(asked.Address, LinkedNode.Get("x"), Patience, CancellationToken.None);

        Assert.Equal((LinkOutcome.Answered, false), (answer.Outcome, mute.IsCompleted));
    }

    [Fact]
    public async Task Ten_thousand_requests_and_a_hundred_of_one_mebibyte_all_get_responses()
    {
        var roomy = new LinkOptions { MaxWaitingBytes = 256 * 1024 * 1024 };
        await using var asker = await LinkedNode.StartAsync(roomy);
        await using var asked = await LinkedNode.StartAsync(roomy);
        var large = new string('x', 1024 * 1024);

        var answers = await Task.WhenAll(Enumerable.Range(0, 10_000).Select(i => asker.Links.AskAsync(
            asked.Address, LinkedNode.Get(i % 100 == 0 ? large : $"{i}"), TimeSpan.FromMinutes(5), CancellationToken.None).AsTask())).WaitAsync(
                TimeSpan.FromMinutes(2));

        Assert.All(answers, answer => Assert.Equal(LinkOutcome.Answered, answer.Outcome));
        Assert.Equal(100, answers.Count(answer => answer.Message!.KvReply.Value.Length == large.Length));
    }

    [Fact]
    public async Task The_send_queue_for_a_peer_that_does_not_read_is_bounded()
    {
        await using var sender = await LinkedNode.StartAsync(new LinkOptions { MaxWaitingBytes = 4 * 1024 * 1024 });
        await using var slow = await LinkedNode.StartAsync();
        using var reading = new SemaphoreSlim(0);
        slow.Links.Handlers.Answer(Content.Locate, (_, _) =>
        {
            reading.Wait(); // Real handlers must not block, because the link is not read meanwhile.
            return ValueTask.FromResult(new LinkMessage { Located = new Located() });
        });
        var blocked = sender.Links.AskAsync(slow.Address, new LinkMessage { Locate = new Locate() }, TimeSpan.FromMinutes(5), CancellationToken.None)
            .AsTask();
        var value = ByteString.CopyFrom(new byte[1024 * 1024]);

        var answers = Enumerable.Range(0, 100).Select(_ => sender.Links.AskAsync(
            slow.Address, new LinkMessage
            {
                KvRequest = new KvRequest { Put = new KvPut { Key = "k", Value = value } },
            }, TimeSpan.FromMinutes(5), CancellationToken.None).AsTask())
                .ToArray();

        var refused = answers.Count(a => a.IsCompletedSuccessfully && a.Result.Outcome == LinkOutcome.NotSent);
        Assert.InRange(refused, 50, 97);
        reading.Release();
        Assert.Equal(LinkOutcome.Answered, (await blocked.WaitAsync(Patience)).Outcome);
        await Task.WhenAll(answers).WaitAsync(Patience);
    }

    [Fact]
    public async Task A_handler_that_throws_fails_only_its_own_request()
    {
        await using var asker = await LinkedNode.StartAsync();
        await using var asked = await LinkedNode.StartAsync();
        asked.Links.Handlers.Answer(Content.Locate, static (_, _) => throw new InvalidOperationException("no such place"));
        asked.Links.Handlers.Take(Content.Raft, static (_, _) => throw new InvalidOperationException("no such group"));

        asker.Links.Send(asked.Address, new LinkMessage { Raft = new RaftMessage() });
        var failed = await asker.Links.AskAsync(asked.Address, new LinkMessage { Locate = new Locate() }, Patience, CancellationToken.None);
        var next = await asker.Links.AskAsync(asked.Address, LinkedNode.Get("x"), Patience, CancellationToken.None);

        Assert.Contains("no such place", failed.Message!.Failure.Message, StringComparison.Ordinal);
        Assert.Equal(Content.KvReply, next.Message!.ContentCase);
    }

    [Fact]
    public async Task Clients_can_send_only_client_requests()
    {
        await using var node = await LinkedNode.StartAsync();
        var taken = 0;
        node.Links.Handlers.Take(Content.Raft, (_, _) => taken++);
        node.Links.Handlers.Answer(Content.Locate, static (_, _) => ValueTask.FromResult(new LinkMessage { Located = new Located() }));
        await using var client = new NodeLinks(new LinkOptions(), TimeProvider.System);

        client.Send(node.Address, new LinkMessage { Raft = new RaftMessage() });
        var forNodes = await client.AskAsync(node.Address, new LinkMessage { Locate = new Locate() }, Patience, CancellationToken.None);
        var forClients = await client.AskAsync(node.Address, LinkedNode.Get("x"), Patience, CancellationToken.None);

        Assert.Equal(Content.Failure, forNodes.Message!.ContentCase);
        Assert.Equal(Content.KvReply, forClients.Message!.ContentCase);
        Assert.Equal(0, taken);
    }

    [Fact]
    public async Task Actors_of_applications_talk_over_the_same_port()
    {
        await using var here = await LinkedNode.StartAsync();
        await using var there = await LinkedNode.StartAsync();
        there.System.Root.SpawnNamed(Props.FromFunc(context =>
        {
            if (context.Message is Locate locate) context.Respond(new Located { Id = locate.Identity });
            return Task.CompletedTask;
        }), "greeter");

        var located = await here.System.Root.RequestAsync<Located>(
            PID.FromAddress(there.Address, "greeter"), new Locate { Identity = "apple" }, Patience);

        Assert.Equal("apple", located.Id);
    }

    static Task<LinkChange> NextChange(LinkedNode node, bool isUp)
    {
        var next = new TaskCompletionSource<LinkChange>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Links.Changed += change =>
        {
            if (change.IsUp == isUp) next.TrySetResult(change);
        };
        return next.Task;
    }
}
