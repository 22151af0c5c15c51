using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.IO.Compression;
using System.Security.Cryptography;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests;

/// <summary>Dead letters on real nodes: what operators see and do, and what the letters survive.</summary>
public sealed class DeadLetterClusterTests : IAsyncLifetime
{
    const int Senders = 12;

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-letters-").FullName;
    readonly Stack<IAsyncDisposable> _running = new();
    volatile bool _isMailUp;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        while (_running.TryPop(out var running)) await running.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_operator_sees_inspects_retries_and_discards_them()
    {
        var cluster = await StartAsync(nodes: 1, partitions: 4);
        var node = cluster.Nodes[0];
        var events = new ConcurrentQueue<GrainMessageGivenUp>();
        node.System.EventStream.Subscribe<GrainMessageGivenUp>(events.Enqueue);
        var client = await ConnectAsync(node);
        var letters = await MakeLettersAsync(client);
        await UntilAsync(() => Task.FromResult(
            events.Count == letters.Count && node.Warnings.Any(w => w.Contains($"leads: {letters.Count};", StringComparison.Ordinal))));
        Assert.Equal(letters.Select(letter => letter.Id), events.Select(e => e.DeadLetterId).Order(StringComparer.Ordinal));
        Assert.InRange(Gauge("actorcluster.grains.dead_letters"), letters.Count, long.MaxValue);

        var (paged, next) = (new List<DeadLetter>(), "");
        do
        {
            var page = await node.DeadLetters.ListAsync("mailer", next, limit: 5);
            Assert.InRange(page.Letters.Count, 0, 5);
            paged.AddRange(page.Letters);
            next = page.Next;
        }
        while (next.Length > 0);
        Assert.Equal(letters.Where(letter => letter.Kind == "mailer").Select(letter => letter.Id), paged.Select(letter => letter.Id));
        Assert.All(paged, letter => Assert.True(letter is { Message.Length: 0, MessageBytes: > 0, Failure.Exception: null }));
        Assert.All(paged.Concat(letters), letter => Assert.Empty(letter.Context));

        var message = letters.Single(letter => letter is { SenderIdentity: "0", Reminder: "" });
        Assert.Equal(("sender", "mailer", "to 0", "\"mail of 0\""), (message.SenderKind, message.Kind, message.Identity, message.MessageJson));
        Assert.Equal(typeof(IOException).FullName, message.Failure.Exception.Type);
        Assert.Contains(nameof(Mail), message.Failure.Exception.StackTrace, StringComparison.Ordinal);
        Assert.True(message.Attempts > 1 && message.FirstFailedMs < message.LastFailedMs);

        Assert.True(await client.DeadLetters.DiscardAsync(message.Id));
        Assert.Null(await client.DeadLetters.GetAsync(message.Id));
        Assert.False(await client.DeadLetters.RetryAsync(message.Id));
        await RetryAllAsync(client, [.. letters.Where(letter => letter != message)]);
        Assert.Equal(0, await CountAsync(client, "mailer", "to 0"));
        await UntilAsync(() => Task.FromResult(!node.Warnings.Any(w => w.Contains("dead letters", StringComparison.Ordinal))));

        Func<Task>[] invalid =
            [() => client.DeadLetters.GetAsync("../1"), () => client.DeadLetters.ListAsync(limit: 0), () => client.DeadLetters.ListAsync(after: "x")];
        foreach (var call in invalid) Assert.Equal(ErrorCode.InvalidArgument, (await Assert.ThrowsAnyAsync<RequestFailedException>(call)).Error);
    }

    [Fact]
    public async Task A_message_for_a_missing_kind_and_a_full_queue_are_warnings()
    {
        var cluster = await StartAsync(nodes: 1, partitions: 1, options => options.Grains = options.Grains with { MaxDeadLetterBytes = 1 });
        var node = cluster.Nodes[0];
        await node.Grains.CallAsync<Empty>("sender", "0", new Empty());
        await node.Grains.CallAsync<Empty>("sender", "0", new BoolValue());
        string[] expected = ["dead-letter queue is full", "1 for google.protobuf.Empty of kind 'next-version'"];
        await UntilAsync(() => Task.FromResult(expected.All(text => node.Warnings.Any(w => w.Contains(text, StringComparison.Ordinal)))));
        Assert.Equal([0u], (await node.DeadLetters.GetSummaryAsync()).FullQueues);

        _isMailUp = true;
        var client = await ConnectAsync(node);
        await UntilAsync(async () => await CountAsync(client, "mailer", "to 0") + await CountAsync(client, "sender", "0") == 2);
    }

    [Fact]
    public async Task They_survive_a_fail_over()
    {
        var cluster = await StartAsync(nodes: 3, partitions: 3);
        var client = await ConnectAsync(cluster.Nodes[1]);
        var letters = await MakeLettersAsync(client);
        await cluster.Nodes.MaxBy(node => node.LocalDeliveries.DeadLetters)!.StopAsync();
        Assert.Equal(letters, await ReadAllAsync(client));
        await RetryAllAsync(client, letters);
    }

    [Theory]
    [InlineData(StatePlace.Memory)]
    [InlineData(StatePlace.Disk)]
    public async Task They_survive_a_split_a_merge_and_a_restart_from_snapshots(StatePlace place)
    {
        var cluster = await StartAsync(nodes: 1, partitions: 1, options =>
            (options.DataDirectory, options.GrainsOn, options.Raft) =
                (Path.Combine(_folder, "data"), place, options.Raft with { SnapshotEntries = 20 }));
        var client = await ConnectAsync(cluster.Nodes[0]);
        var letters = await MakeLettersAsync(client);
        foreach (var (change, partitions) in new[] { (new ChangePartition(), 2), (new ChangePartition { MergeNext = true }, 1) })
        {
            await client.Admin.ChangePartitionAsync(change);
            await cluster.Nodes[0].KnowsAsync(members =>
                members.Partitions!.Partitions is var all && all.Count == partitions && all.All(p => p.CarriedBy == 0 && p.Holders.Count == 0));
            Assert.Equal(letters, await ReadAllAsync(client));
        }

        for (var i = 0; i < 50; i++) await client.Kv.PutAsync("until the next snapshot", new byte[1]);
        await cluster.Nodes[0].StopAsync();
        await cluster.StartNodeAsync(0);
        Assert.Equal(letters, await ReadAllAsync(client));
        await RetryAllAsync(client, letters);
    }

    [Fact]
    public async Task They_survive_a_backup_and_a_restore_into_other_partitions_and_an_older_cluster_rejects_them()
    {
        var source = await ConnectAsync((await StartAsync(nodes: 1, partitions: 2)).Nodes[0]);
        var letters = await MakeLettersAsync(source);
        var backup = new BackupFolder(Path.Combine(_folder, "with"));
        Assert.Equal(2u, (await source.Backups.TakeAsync(backup)).Format);

        var older = await StartAsync(
            nodes: 1, partitions: 1, options => options.Membership = options.Membership with { Capability = Capabilities.Oldest });
        var rejected = await Assert.ThrowsAsync<BackupException>(async () => await (await ConnectAsync(older.Nodes[0])).Backups.RestoreAsync(backup));
        Assert.Contains($"needs capability level {Capabilities.Current}", rejected.Message, StringComparison.Ordinal);

        var target = await ConnectAsync((await StartAsync(nodes: 1, partitions: 5)).Nodes[0]);
        await target.Backups.RestoreAsync(backup);
        Assert.Equal(letters, await ReadAllAsync(target));
        await RetryAllAsync(target, letters);
    }

    /// <summary>
    /// The backup falls between the two commits that create a dead letter: the receiver has closed the sequence number, and the sender still has the
    /// message.
    /// </summary>
    [Fact]
    public async Task A_restore_delivers_a_message_that_was_about_to_become_a_dead_letter()
    {
        var machine = new PartitionStateMachine(0, new GrainStatePart());
        CommandReply Apply(ByteString command) =>
            (CommandReply)machine.Apply(new Entry { Index = machine.AppliedIndex + 1, Term = 1, Payload = command })!;
        var message = new OutgoingMessage { Kind = "mailer", Identity = "to 0", MessageType = StringValue.Descriptor.FullName };
        var turn = new GrainCommand { Kind = "sender", Identity = "0", Epoch = new(), Effects = new TurnEffects { Messages = { message } } };
        Apply(Commands.Of(GrainStatePart.PartName, turn.ToByteString(), null, 0, 1));
        var session = Apply(Commands.OpenChannel(0, 1)).SessionId;
        Assert.Null(Apply(Commands.Close(new SessionRef { SessionId = session, Sequence = 1, LowestPending = 1 }, 1)).Failure);

        using var snapshot = new MemoryStream();
        machine.Capture().WriteTo(snapshot);
        var bytes = snapshot.ToArray();
        var sum = Convert.ToHexStringLower(SHA256.HashData(bytes));
        var part = new BackupPart { LastHash = ulong.MaxValue, File = "0.gz", Bytes = (ulong)bytes.Length, Sha256 = sum };
        await using (var file = new GZipStream(File.Create(Path.Combine(_folder, part.File)), CompressionLevel.Fastest)) await file.WriteAsync(bytes);
        await File.WriteAllTextAsync(
            Path.Combine(_folder, BackupClient.ManifestName), new BackupManifest { Format = 1, Parts = { part } }.ToString());

        _isMailUp = true;
        var client = await ConnectAsync((await StartAsync(nodes: 1, partitions: 1)).Nodes[0]);
        await client.Backups.RestoreAsync(new BackupFolder(_folder));
        await UntilAsync(async () => await CountAsync(client, "mailer", "to 0") == 1);
    }

    static long Gauge(string name)
    {
        long value = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Name == name) l.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, measured, _, _) => value = measured);
        listener.Start();
        listener.RecordObservableInstruments();
        return value;
    }

    static async Task<long> CountAsync(ActorClusterClient client, string kind, string identity) =>
        (await client.Grains.CallAsync<Int64Value>(kind, identity, new CounterGet())).Value;

    /// <summary>Each sender loses one message and one reminder to the outage.</summary>
    static async Task<IReadOnlyList<DeadLetter>> MakeLettersAsync(ActorClusterClient client)
    {
        await Task.WhenAll(Enumerable.Range(0, Senders).Select(i => client.Grains.CallAsync<Empty>("sender", $"{i}", new Empty())));
        await UntilAsync(async () => (await client.DeadLetters.GetSummaryAsync()).DeadLetters == 2 * Senders);
        return await ReadAllAsync(client);
    }

    static async Task<IReadOnlyList<DeadLetter>> ReadAllAsync(ActorClusterClient client)
    {
        var listed = (await client.DeadLetters.ListAsync()).Letters;
        Assert.Equal((ulong)listed.Count, (await client.DeadLetters.GetSummaryAsync()).DeadLetters);
        return await Task.WhenAll(listed.Select(async letter => (await client.DeadLetters.GetAsync(letter.Id))!));
    }

    /// <summary>Retries each letter twice concurrently, and checks that it takes effect once.</summary>
    async Task RetryAllAsync(ActorClusterClient client, IReadOnlyList<DeadLetter> letters)
    {
        _isMailUp = true;
        await Task.WhenAll(letters.Select(async letter =>
        {
            Assert.Single(await Task.WhenAll(client.DeadLetters.RetryAsync(letter.Id), client.DeadLetters.RetryAsync(letter.Id)), found => found);
            await UntilAsync(async () => await CountAsync(client, letter.Kind, letter.Identity) > 0);
            Assert.Equal(1, await CountAsync(client, letter.Kind, letter.Identity));
        }));
        var summary = await client.DeadLetters.GetSummaryAsync();
        Assert.Equal((0ul, 0ul), (summary.DeadLetters, summary.DeadLetterBytes));
    }

    async Task<InProcessCluster> StartAsync(int nodes, int partitions, Action<ActorClusterOptions>? configure = null)
    {
        var cluster = await new ClusterBuilder(nodes).InMemory().Partitions(partitions).RequestTimeout(Patience).Kinds(AddKinds)
            .Options(options => options.Grains = options.Grains with { DeadLetterAfter = TimeSpan.FromMilliseconds(50) }).Options(configure)
            .StartAsync();
        _running.Push(cluster);
        return cluster;
    }

    async Task<ActorClusterClient> ConnectAsync(ClusterNode node)
    {
        var client = await ActorClusterClient.ConnectAsync([node.System.Address], new() { RequestTimeout = Patience });
        _running.Push(client);
        return client;
    }

    void AddKinds(GrainKinds kinds) => kinds.Add("sender", () => new MailGrain(Mail)).Add("mailer", () => new MailGrain(Mail));

    void Mail()
    {
        if (!_isMailUp) throw new IOException("the mail server is down");
    }

    sealed class MailGrain : ReplicatedGrain<Int64Value>
    {
        public MailGrain(Action mail)
        {
            On<Empty>(_ =>
            {
                RequestContext.Set("tenant", "acme");
                Send("mailer", $"to {Identity}", new StringValue { Value = $"mail of {Identity}" });
                Remind("follow-up", TimeSpan.Zero, new StringValue { Value = "follow-up" });
            });
            On<BoolValue>(_ => Send("next-version", "x", new Empty()));
            On<StringValue>(text =>
            {
                mail();

                // A message needs its sender's context, also after an operator's retry. A reminder has none.
                var isMail = text.Value.StartsWith("mail of", StringComparison.Ordinal);
                State.Value += isMail && RequestContext.Get("tenant") != "acme" ? 100 : 1;
            });
            OnRead<CounterGet>(_ => State);
        }
    }
}
