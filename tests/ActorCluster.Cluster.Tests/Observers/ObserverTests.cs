using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using ActorCluster.Client;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Observers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Observers;

/// <summary>Observers of real clients and nodes.</summary>
public sealed class ObserverTests(Bulletins shared) : IClassFixture<Bulletins>
{
    ActorClusterClient Client => shared.Client;

    [Fact]
    public async Task Concurrent_turns_notify_in_commit_order_and_those_that_throw_do_not()
    {
        var (bulletin, remote, local) = (Client.Bulletin("hot"), new BulletinReader(), new BulletinReader());
        await bulletin.Watch([remote.On(Client), local.On(shared.Node.Grains)]);
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => Record.ExceptionAsync(() => bulletin.Post(i % 3 == 0 ? "throw" : ""))));
        await bulletin.Post();
        await UntilAsync(() => remote.Numbers.Contains(201) && local.Numbers.Contains(201));
        Assert.All([remote, local], reader => Assert.Equal(Enumerable.Range(1, 201), reader.Numbers));
    }

    [Fact]
    public async Task One_grain_notifies_a_thousand_observers_and_removes_the_deleted_ones()
    {
        var (bulletin, readers) = (Client.Bulletin("crowd"), Enumerable.Range(0, 1_000).Select(_ => new BulletinReader()).ToList());
        await bulletin.Watch([.. readers.Select(reader => reader.On(Client))]);
        for (var i = 0; i < 10; i++) await bulletin.Post();
        await UntilAsync(() => readers.TrueForAll(reader => reader.Numbers.Contains(10)));
        Assert.All(readers, reader => Assert.Equal(Enumerable.Range(1, 10), reader.Numbers));

        foreach (var reader in readers.Skip(1)) Client.DeleteObjectReference(reader.On(Client));
        await bulletin.Post();
        await UntilAsync(bulletin.Readers, count => count == 1);
    }

    [Fact]
    public async Task A_stuck_observer_blocks_nothing_and_its_drops_are_reported()
    {
        using var reports = new Reports();
        await using var client = await ActorClusterClient.ConnectAsync(shared.Addresses, Bulletins.Patient with { Logs = reports });
        var resume = new TaskCompletionSource();
        var (bulletin, stuck, quick) = (client.Bulletin("stuck"), new BulletinReader { Result = resume.Task }, new BulletinReader());
        await bulletin.Watch([stuck.On(client), quick.On(client)]);
        for (var i = 1; i <= 20; i++)
        {
            await bulletin.Flash(i, length: 1_000_000);
            await UntilAsync(() => quick.Numbers.Contains(i) && !stuck.Numbers.IsEmpty);
        }

        resume.SetResult();
        await UntilAsync(() => stuck.Numbers.Contains(20) && stuck.Gaps > 0);
        Assert.Equal([1, .. Enumerable.Range(5, 16)], stuck.Numbers);
        Assert.Equal(3, reports.Drops["overflow"]);
        Assert.Contains(reports.Lines, line => line.Contains("a queue is full", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_hosted_client_creates_a_reference_before_it_connects_and_is_removed_when_it_stops()
    {
        var reader = new BulletinReader();
        await using (var services = new ServiceCollection().AddLogging().AddActorClusterClient(shared.Addresses).BuildServiceProvider())
        {
            var grains = services.GetRequiredService<IGrainCaller>();
            await Client.Bulletin("hosted").Watch(reader.On(grains));
            await grains.Bulletin("hosted").Post();
            await UntilAsync(() => reader.Numbers.Contains(1));
        }

        await UntilAsync(Client.Bulletin("hosted").Readers, count => count == 0);
    }

    [Fact]
    public async Task A_broken_connection_loses_nothing_until_the_client_is_declared_gone()
    {
        var time = new JumpingTime();
        await using var cluster = await StartAsync(1, time: time);
        using var relay = new TcpRelay(IPEndPoint.Parse(cluster.Addresses[0]));
        await using var client = await ActorClusterClient.ConnectAsync(
            cluster.Addresses, Bulletins.Patient with { Via = new Dictionary<string, string> { [cluster.Addresses[0]] = relay.Address } });
        var (bulletin, reader) = (cluster.Nodes[0].Grains.Bulletin("b"), new BulletinReader());
        await bulletin.Watch(reader.On(client));
        await bulletin.Post();
        relay.Cut();
        await UntilAsync(() => reader.Gaps > 0);
        await bulletin.Post();
        relay.Repair();
        await UntilAsync(() => reader.Numbers.Contains(2));
        Assert.Equal([1, 2], reader.Numbers);

        var gaps = reader.Gaps;
        relay.Cut();
        await UntilAsync(() => reader.Gaps > gaps);
        await UntilAsync(async () =>
        {
            time.Jump(TimeSpan.FromSeconds(5));
            return await bulletin.Readers() == 0;
        });

        gaps = reader.Gaps;
        relay.Repair();
        await UntilAsync(() => reader.Gaps > gaps);
        await bulletin.Watch(reader.On(client));
        await ReceivesAsync(bulletin, reader);
    }

    [Fact]
    public async Task Subscriptions_continue_after_a_node_stops_and_on_a_node_that_joins_later()
    {
        await using var cluster = await StartAsync(3);
        await using var client = await cluster.ConnectAsync(node: 0);
        var watched = Enumerable.Range(0, 24).Select(i => (Bulletin: client.Bulletin($"b{i / 2}"), Reader: new BulletinReader())).ToList();
        foreach (var (i, (bulletin, reader)) in watched.Index()) await bulletin.Watch(reader.On(i % 2 == 0 ? client : cluster.Nodes[1].Grains));
        await AllReceiveAsync();

        // Only the new node has this kind, so it hosts the grain.
        await cluster.StartNodeAsync(3, node => node.Kinds(kinds => kinds.Add<BulletinGrain>("late")));
        watched.Add((client.Bulletin("b", "late"), new BulletinReader()));
        await UntilAsync(() => Record.ExceptionAsync(() => watched[^1].Bulletin.Watch(watched[^1].Reader.On(client))), error => error is null);
        await cluster.Nodes[0].StopAsync();
        await AllReceiveAsync();
        await UntilAsync(() => watched.TrueForAll(one => one.Reader.Gaps > 0));
        Assert.All(watched, one => Assert.Distinct(one.Reader.Numbers));

        Task AllReceiveAsync() => Task.WhenAll(watched.Select(one => ReceivesAsync(one.Bulletin, one.Reader)));
    }

    [Fact]
    public async Task A_token_receives_only_from_its_kinds_and_only_until_it_is_revoked()
    {
        var secret = Path.GetTempFileName();
        await File.WriteAllTextAsync(secret, TestSecret.Text);
        await using var cluster = await StartAsync(1, options => (options.Tokens, options.ClusterSecret) = (true, secret));
        using var reports = new Reports();
        await using var first = await ConnectAsync(TestSecret.Text);
        await using var admin = await ConnectAsync(await first.Access.CreateAsync("operator", AccessRole.Operator));
        await using var limited = await ConnectAsync(await admin.Access.CreateAsync("limited", AccessRole.Writer, new() { Kinds = { "bulletin" } }));
        var reader = new BulletinReader();
        await limited.Bulletin("b").Watch(reader.On(limited));
        await admin.Bulletin("b", "private").Watch(reader.On(limited));
        await admin.Bulletin("b", "private").Flash(1);
        await admin.Bulletin("b").Flash(2);
        await UntilAsync(() => reader.Numbers.Contains(2));

        await admin.Access.RevokeAsync("limited");
        await admin.Bulletin("b").Flash(3);
        await UntilAsync(() => reader.Gaps > 0);
        Assert.Equal([2], reader.Numbers);
        Assert.Equal(1, reports.Drops["denied"]);
        File.Delete(secret);

        Task<ActorClusterClient> ConnectAsync(string? token) =>
            ActorClusterClient.ConnectAsync(cluster.Addresses, Bulletins.Patient with { Token = token });
    }

    static Task<InProcessCluster> StartAsync(int nodes, Action<ActorClusterOptions>? configure = null, TimeProvider? time = null) =>
        new ClusterBuilder(nodes).Kinds(kinds => kinds.Add<BulletinGrain>("bulletin").Add<BulletinGrain>("private")).Clock(time).Options(configure)
            .StartAsync();

    /// <summary>Posts until a new number arrives, because an election can lose one.</summary>
    static async Task ReceivesAsync(IBulletin bulletin, BulletinReader reader)
    {
        var first = await bulletin.Post();
        await UntilAsync(() => bulletin.Post(), _ => reader.Numbers.Any(number => number >= first));
    }

    /// <summary>Collects log lines, and the process's dropped notifications by reason.</summary>
    sealed class Reports : ILoggerFactory, ILogger
    {
        readonly MeterListener _listener = new();

        public Reports()
        {
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Name == "actorcluster.observers.dropped") listener.EnableMeasurementEvents(instrument);
            };
            _listener.SetMeasurementEventCallback<long>((_, count, tags, _) => Drops.AddOrUpdate($"{tags[0].Value}", count, (_, sum) => sum + count));
            _listener.Start();
        }

        public ConcurrentDictionary<string, long> Drops { get; } = new();

        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));

        public void Dispose() => _listener.Dispose();
    }
}
