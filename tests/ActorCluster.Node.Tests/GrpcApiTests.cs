using System.Text.Json;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.V1;
using ActorCluster.Testing.Http;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1Alpha;
using FileDescriptorProto = Google.Protobuf.Reflection.FileDescriptorProto;
using Service = ActorCluster.Protocol.V1;

namespace ActorCluster.Node.Tests;

/// <summary>All services of the gRPC API on a node's cluster port, and on the port of the application that hosts it.</summary>
[Collection(ApplicationCollection.Name)]
public sealed class GrpcApiTests(MappedApiTests.Application application)
{
    static CallOptions Soon => new(deadline: DateTime.UtcNow.AddSeconds(60));

    [Fact]
    public async Task Keys_are_written_once_under_conditions_listed_and_watched()
    {
        var keys = new Service.Keys.KeysClient(application.ClusterPort);
        using var watch = keys.Watch(new WatchKeysRequest { Prefix = "grpc/" }, Soon);
        Assert.Equal(KeyEvent.Types.Kind.Progress, (await NextAsync(watch)).Kind);

        var put = new PutKeyRequest
        {
            Key = "grpc/a",
            Value = ByteString.CopyFromUtf8("5"),
            Condition = new KeyCondition { Exists = false },
            IdempotencyKey = "first",
        };
        var version = (await keys.PutAsync(put, Soon)).Version;
        Assert.Equal(version, (await keys.PutAsync(put, Soon)).Version);
        put.IdempotencyKey = "";
        var refused = await Assert.ThrowsAsync<RpcException>(async () => await keys.PutAsync(put, Soon));
        Assert.Equal((StatusCode.FailedPrecondition, "PreconditionFailed", "NotExecuted", "false"), EndOf(refused));

        Assert.Equal(
            12,
            (await keys.AddAsync(new AddToKeyRequest
            {
                Key = "grpc/a",
                Amount = 7,
                Condition = new KeyCondition { Value = ByteString.CopyFromUtf8("5") },
            }, Soon)).Value);
        Assert.True((await keys.ExtendAsync(new ExtendKeyRequest { Key = "grpc/a", TtlMs = 3_600_000 }, Soon)).Found);
        var found = await keys.GetAsync(new GetKeyRequest { Key = "grpc/a" }, Soon);
        Assert.Equal((true, "12", true), (found.Found, found.Value.ToStringUtf8(), found.TtlMs > 0));

        var page = await keys.ListAsync(new ListKeysRequest { Prefix = "grpc/" }, Soon);
        Assert.Equal(("grpc/a", found.Version), (Assert.Single(page.Items).Key, page.Items[0].Version));
        Assert.True((await keys.DeleteAsync(new DeleteKeyRequest { Key = "grpc/a" }, Soon)).Existed);
        Assert.False((await keys.GetAsync(new GetKeyRequest { Key = "grpc/a" }, Soon)).Found);

        Assert.Equal(["5", "12", ""], [await ChangeAsync(watch), await ChangeAsync(watch), await ChangeAsync(watch)]);
        using var later = keys.Watch(new WatchKeysRequest { Key = "grpc/a", Position = page.Position }, Soon);
        Assert.Equal("", await ChangeAsync(later));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task More_than_a_hundred_watches_do_not_stall_their_connection(bool isClusterPort)
    {
        // Like the gRPC libraries of other languages, this handler keeps all calls on one connection.
        var target = "http://" + (isClusterPort ? application.ClusterPort : application.Grpc).Target;
        using var channel = GrpcChannel.ForAddress(target, new() { HttpHandler = new SocketsHttpHandler(), DisposeHttpClient = true });
        var keys = new Service.Keys.KeysClient(channel);
        var watches = Enumerable.Range(0, 120).Select(i => keys.Watch(new WatchKeysRequest { Key = $"many/{i}" }, Soon)).ToList();
        await Task.WhenAll(watches.Select(NextAsync));

        await keys.PutAsync(new PutKeyRequest { Key = "many/119", Value = ByteString.CopyFromUtf8("last") }, Soon);

        Assert.Equal("last", await ChangeAsync(watches[^1]));
    }

    [Fact]
    public async Task Mapped_endpoints_reject_pages_of_other_origins()
    {
        await application.Http.CallAsync("PUT /v1/kv/origin", "v", "Origin: http://other.example").ReturnsAsync(403, "AllowedOrigins");
        await application.Http.CallAsync("GET /v1/members", null, "Host: rebound.example").ReturnsAsync(403, "AllowedOrigins");
        var keys = new Service.Keys.KeysClient(application.Grpc);
        var call = keys.GetAsync(new GetKeyRequest { Key = "a" }, [new("origin", "http://other.example")]);
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);
    }

    [Fact]
    public async Task Items_of_tables_are_JSON()
    {
        var tables = new Service.Tables.TablesClient(application.ClusterPort);
        var create = new CreateTableRequest
        {
            Table = "grpc-albums",
            PartitionKey = new() { Name = "artist" },
            SortKey = new() { Name = "year", Type = KeyAttribute.Types.Type.Number },
        };
        Assert.True((await tables.CreateAsync(create, Soon)).Created);
        Assert.False((await tables.CreateAsync(create, Soon)).Created);
        Assert.Contains("grpc-albums", (await tables.ListAsync(new ListTablesRequest(), Soon)).Tables);

        foreach (var year in (int[])[1981, 1983])
            await tables.PutAsync(new PutItemRequest { Table = "grpc-albums", Item = $$"""{"artist":"Journey","year":{{year}},"plays":1}""" }, Soon);
        var update = new UpdateItemRequest
        {
            Table = "grpc-albums",
            Key = """{"artist":"Journey","year":1981}""",
            Update = "SET plays = plays + :more",
            Condition = "plays < :most",
            Values = """{"more":0.5,"most":1.5}""",
            IdempotencyKey = "one more",
        };
        for (var time = 0; time < 2; time++) Assert.Equal(1.5m, Plays((await tables.UpdateAsync(update, Soon)).Item));
        update.IdempotencyKey = "";
        Assert.Equal(
            (StatusCode.FailedPrecondition, "PreconditionFailed", "NotExecuted", "false"),
            EndOf(await Assert.ThrowsAsync<RpcException>(async () => await tables.UpdateAsync(update, Soon))));
        Assert.Equal(1.5m, Plays((await tables.GetAsync(new GetItemRequest { Table = "grpc-albums", Key = update.Key }, Soon)).Item));

        using var query = tables.Query(new QueryRequest { Table = "grpc-albums", PartitionKey = "\"Journey\"", AtLeast = "1982" }, Soon);
        Assert.Equal([1m], await query.ResponseStream.ReadAllAsync().Select(item => Plays(item.Json)).ToListAsync());
        using var scan = tables.Scan(
            new ScanRequest { Table = "grpc-albums", Options = new ReadOptions { Filter = "plays > :least", Values = """{"least":1}""" } },
            Soon);
        Assert.Equal([1.5m], await scan.ResponseStream.ReadAllAsync().Select(item => Plays(item.Json)).ToListAsync());

        var wrong = await Assert.ThrowsAsync<RpcException>(
            async () => await tables.GetAsync(new GetItemRequest { Table = "grpc-albums", Key = """{"artist":"Journey"}""" }, Soon));
        Assert.Equal((StatusCode.InvalidArgument, "InvalidArgument", "NotExecuted", "false"), EndOf(wrong));
        Assert.True((await tables.DeleteAsync(new DeleteItemRequest { Table = "grpc-albums", Key = update.Key }, Soon)).Existed);
        Assert.True((await tables.DropAsync(new DropTableRequest { Table = "grpc-albums" }, Soon)).Existed);
    }

    [Fact]
    public async Task Grains_take_JSON_and_protobuf()
    {
        var grains = new Service.Grains.GrainsClient(application.ClusterPort);
        var call = new CallGrainRequest
        {
            Kind = "counter",
            Identity = "of gRPC",
            Method = "CounterAdd",
            Json = """{"amount":5}""",
            IdempotencyKey = "five",
        };
        for (var time = 0; time < 2; time++) Assert.Contains("\"5\"", (await grains.CallAsync(call, Soon)).Json, StringComparison.Ordinal);
        call.IdempotencyKey = "";
        call.Protobuf = new CounterAdd { Amount = 2 }.ToByteString();
        Assert.Equal(7, CounterValue.Parser.ParseFrom((await grains.CallAsync(call, Soon)).Protobuf).Value);

        Assert.True((await grains.LocateAsync(new LocateGrainRequest { Kind = "counter", Identity = "of gRPC" }, Soon)).Active);
        var counter = Assert.Single((await grains.ListKindsAsync(new ListKindsRequest(), Soon)).Kinds, kind => kind.Kind == "counter");
        Assert.Contains(counter.Methods, method => method.Name == "CounterAdd" && method.Takes.StructValue.Fields.ContainsKey("properties"));
        call.Method = "Nothing";
        Assert.Equal(
            (StatusCode.NotFound, "UnknownKind", "NotExecuted", "false"),
            EndOf(await Assert.ThrowsAsync<RpcException>(async () => await grains.CallAsync(call, Soon))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cluster_state_health_and_reflection_are_served(bool ofApplication)
    {
        var channel = ofApplication ? application.Grpc : application.ClusterPort;
        var cluster = new Cluster.ClusterClient(channel);
        Assert.Equal(
            ("n1", Member.Types.State.Up),
            (await cluster.GetMembersAsync(new GetMembersRequest(), Soon)).Members_.Select(m => (m.Name, m.State)).Single());
        using var watch = cluster.WatchMembers(new GetMembersRequest(), Soon);
        Assert.Equal("n1", (await NextAsync(watch)).AnsweredBy);
        await UntilAsync(async () => (await cluster.GetPartitionsAsync(new GetPartitionsRequest(), Soon)).Partitions_.Single().Leader == "n1");
        Assert.Contains(
            (await cluster.GetGroupsAsync(new GetGroupsRequest(), Soon)).Groups_,
            group => group is { Name: "coordinator", Role: "Leader" });

        var health = new Health.HealthClient(channel);
        Assert.Equal(
            HealthCheckResponse.Types.ServingStatus.Serving,
            (await health.CheckAsync(new HealthCheckRequest { Service = "actorcluster.v1.Keys" }, Soon)).Status);
        Assert.Equal(
            StatusCode.NotFound,
            (await Assert.ThrowsAsync<RpcException>(async () => await health.CheckAsync(new HealthCheckRequest { Service = "x" }, Soon))).StatusCode);

        using var reflection = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(Soon);
        await reflection.RequestStream.WriteAsync(new ServerReflectionRequest { ListServices = "" });
        Assert.True(await reflection.ResponseStream.MoveNext(default));
        string[] stream = ofApplication ? [] : ["actorcluster.v1.Streams"];
        string[] services =
        [
            "actorcluster.v1.Cluster", "actorcluster.v1.DeadLetters", "actorcluster.v1.GrainQueries", "actorcluster.v1.GrainRepair",
            "actorcluster.v1.Grains", "actorcluster.v1.Keys", .. stream, "actorcluster.v1.Tables", "grpc.health.v1.Health",
        ];
        Assert.Equal(services, reflection.ResponseStream.Current.ListServicesResponse.Service.Select(s => s.Name).Order(StringComparer.Ordinal));
        foreach (var service in services)
        {
            await reflection.RequestStream.WriteAsync(new ServerReflectionRequest { FileContainingSymbol = service });
            Assert.True(await reflection.ResponseStream.MoveNext(default));
            var files = reflection.ResponseStream.Current.FileDescriptorResponse.FileDescriptorProto.Select(file =>
                FileDescriptorProto.Parser.ParseFrom(file))
                .ToArray();
            Assert.Empty(files.SelectMany(file => file.Dependency).Except(files.Select(file => file.Name)));
        }

        await reflection.RequestStream.CompleteAsync();
    }

    static async Task<T> NextAsync<T>(AsyncServerStreamingCall<T> call)
    {
        Assert.True(await call.ResponseStream.MoveNext(default));
        return call.ResponseStream.Current;
    }

    /// <summary>The value after the next change.</summary>
    static async Task<string> ChangeAsync(AsyncServerStreamingCall<KeyEvent> watch)
    {
        while (true)
            if (await NextAsync(watch) is { Kind: not KeyEvent.Types.Kind.Progress } change) return change.Value.ToStringUtf8();
    }

    static decimal Plays(string item) => JsonElement.Parse(item).GetProperty("plays").GetDecimal();

    static (StatusCode Status, string? Code, string? Outcome, string? RetrySafe) EndOf(RpcException error) =>
        (error.StatusCode, error.Trailers.GetValue("actorcluster-code"), error.Trailers.GetValue("actorcluster-outcome"), error.Trailers.GetValue(
            "actorcluster-retry-safe"));
}
