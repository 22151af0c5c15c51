using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Cluster.Tests;

/// <summary>Sends requests that the client library never sends, to a node whose partitions were never split.</summary>
public sealed class HandMadeRequestTests(HandMadeRequestTests.SingleNode node) : IClassFixture<HandMadeRequestTests.SingleNode>
{
    [Fact]
    public async Task A_request_about_a_key_names_no_partition()
    {
        KvRequest[] requests =
        [
            new() { Put = new() { Key = "k" } },
            new() { Get = new() { Key = "k" } },
            new() { Delete = new() { Key = "k" } },
            new() { Add = new() { Key = "k" } },
            new() { Extend = new() { Key = "k" } },
        ];
        foreach (var request in requests)
        {
            request.Partition = node.Beside("k").Id;
            Assert.Equal(ErrorCode.InvalidArgument, (await node.AskAsync(new() { KvRequest = request })).KvReply.Failure?.Code);
        }
    }

    [Fact]
    public async Task Nothing_of_tables_is_written_to_another_partition_than_its_own()
    {
        var table = new TableDefinition { Id = 7, Version = 1, Key = new() { Partition = { new KeyAttribute { Name = "id" } } } };
        var (named, write) =
            (new TableRef { Id = 7, Version = 1 }, new ItemWrite { Put = new() { Names = { "id" }, Values = { new AttributeValue { S = "a" } } } });
        var route = TableKeys.RouteOf(table, write.Put);
        Assert.Null(await AskBesideAsync(route, new() { Define = table }));

        Assert.Equal(ErrorCode.WrongPartition, await AskBesideAsync(route, new() { Table = named, Write = new() { Writes = { write } } }));
        var prepare = new PrepareItems { Tables = { named } };
        prepare.Writes.Add(new TableWrite { Write = write });
        Assert.Equal(ErrorCode.WrongPartition, await AskBesideAsync(route, new() { Prepare = prepare }));
        Assert.Equal(ErrorCode.WrongPartition, await AskBesideAsync(TableKeys.CatalogRoute("t"), new() { ChangeCatalog = new() { Name = "t" } }));
        Assert.Equal(
            ErrorCode.WrongPartition,
            await AskBesideAsync(TableKeys.RouteOf(5), new() { Decide = new() { Transaction = new() { Home = 5 } } }));

        async Task<ErrorCode?> AskBesideAsync(string own, TableRequest request)
        {
            request.Partition = node.Beside(own).Id;
            return (await node.AskAsync(new() { TableRequest = request })).TableReply.Failure?.Code;
        }
    }

    [Fact]
    public async Task An_import_brings_no_key_to_another_partition_than_its_own()
    {
        var import = ImportTo(node.Beside("imported"), new() { Items = { new KvItem { Key = "imported" } } });
        Assert.Null((await node.AskAsync(new() { ImportRequest = import })).ImportReply.Failure);
        (import.FirstHash, import.LastHash) = (0, ulong.MaxValue);
        Assert.Equal(ErrorCode.WrongPartition, (await node.AskAsync(new() { ImportRequest = import })).ImportReply.Failure?.Code);
        Assert.Empty((await node.Kv.ListAsync(new() { Prefix = "imported" }, Soon)).Items);
    }

    [Fact]
    public async Task An_import_cannot_exhaust_the_versions()
    {
        var import = ImportTo(node.Map.Find("counted"), new());
        import.Highest = new NumberFloor { Version = ulong.MaxValue, Generation = 1 };
        Assert.Equal(ErrorCode.InvalidArgument, (await node.AskAsync(new() { ImportRequest = import })).ImportReply.Failure?.Code);
    }

    [Fact]
    public async Task A_request_of_an_old_client_is_rejected_and_names_the_upgrade()
    {
        var import = ImportTo(node.Map.Find("old"), new() { Items = { new KvItem { Key = "old" } } });
        import.Step = null;
        var call = new CallGrain { Kind = "counter", Identity = "old", Call = new() { Session = new() { IdempotencyKey = "once" } } };
        var block = new BlockRequest { Session = new() { SessionId = 1, Sequence = 1, LowestPending = 1 }, Anchor = "old", Commit = false };

        Failure?[] failures =
        [
            (await node.AskAsync(new() { ImportRequest = import })).ImportReply.Failure,
            (await node.AskAsync(new() { GrainRequest = call })).GrainReply.Failure,
            (await node.AskAsync(new() { BlockRequest = block })).BlockReply.Failure,
        ];
        Assert.All(failures, failure => Assert.Contains("upgrade the client", failure?.Message, StringComparison.Ordinal));
        Assert.All(failures, failure => Assert.Equal(OutcomeKind.NotExecuted, failure!.Outcome));
        Assert.Empty((await node.Kv.ListAsync(new() { Prefix = "old" }, Soon)).Items);
    }

    [Fact]
    public async Task A_principal_that_a_client_names_is_ignored()
    {
        foreach (var principal in (ulong[])[5, 6])
        {
            var add = new KvRequest { Principal = principal, IdempotencyKey = "once", Add = new() { Key = "named", Amount = 1 } };
            Assert.Equal(1, (await node.AskAsync(new() { KvRequest = add })).KvReply.Number);
        }
    }

    [Fact]
    public async Task A_node_that_has_not_joined_rejects_every_request_so_that_the_caller_retries_elsewhere()
    {
        await using var unformed = new InProcessCluster(new ClusterBuilder(2).InMemory().DefaultTimeouts());
        await unformed.StartNodeAsync(0);
        await using var links = new NodeLinks(new LinkOptions { ConnectTimeout = WaitTimeout }, TimeProvider.System);

        Failure?[] failures =
        [
            (await AskAsync(new() { KvRequest = new() { Get = new() { Key = "k" } } })).KvReply.Failure,
            (await AskAsync(new() { TableRequest = new() { Route = "r", ChangeCatalog = new() { Name = "t" } } })).TableReply.Failure,
            (await AskAsync(new() { DeadLetterRequest = new() { Summarize = new() } })).DeadLetterReply.Failure,
            (await AskAsync(new() { CutRequest = new() })).CutReply.Failure,
            (await AskAsync(new() { ImportRequest = new() { Piece = new() } })).ImportReply.Failure,
            await CallGrainAsync(session: null),
            await CallGrainAsync(new() { IdempotencyKey = "once" }),
        ];

        Assert.All(failures, failure => Assert.Equal(ErrorCode.NotAMember, failure?.Code));

        async Task<Failure?> CallGrainAsync(SessionRef? session) =>
            (await AskAsync(new() { GrainRequest = new() { Kind = "cart", Identity = "c", Call = new() { Session = session, Round = 1 } } }))
                .GrainReply.Failure;

        async Task<LinkMessage> AskAsync(LinkMessage request) =>
            (await links.AskAsync(unformed.Address, request, TimeSpan.FromSeconds(60), Soon)).Message!;
    }

    ImportRequest ImportTo(PartitionView partition, PartitionSnapshot piece) => new()
    {
        Partition = partition.Id,
        Piece = piece,
        FirstHash = partition.FirstHash,
        LastHash = node.Map.RangeOf(partition).Last,
        Step = new RestoreStep { Run = 1, Number = 1, IsLast = true },
    };

    public sealed class SingleNode() : SharedCluster(new ClusterBuilder().InMemory())
    {
        readonly NodeLinks _links = new(new LinkOptions { ConnectTimeout = WaitTimeout }, TimeProvider.System);

        public KeyOperations Kv => Node.Kv;

        internal PartitionMapView Map => PartitionMapView.Of(Node.Membership.Current.Partitions!);

        public override async ValueTask DisposeAsync()
        {
            await _links.DisposeAsync();
            await base.DisposeAsync();
        }

        /// <summary>Returns a partition that does not own the key.</summary>
        internal PartitionView Beside(string key) => Map.Partitions.First(p => p.Id != Map.Find(key).Id);

        internal async Task<LinkMessage> AskAsync(LinkMessage question) =>
            (await _links.AskAsync(Node.System.Address, question, TimeSpan.FromSeconds(60), Soon)).Message!;

        protected override Task PrepareAsync() => Kv.ListAsync(new(), Soon); // every partition has its leader
    }
}
