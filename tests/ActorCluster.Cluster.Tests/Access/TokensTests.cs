using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.V1;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Proto;
using Proto.Remote;
using Proto.Remote.GrpcNet;
using Members = ActorCluster.Protocol.Admin.Members;
using V1Grains = ActorCluster.Protocol.V1.Grains;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>With tokens enabled, every API admits only authorized callers.</summary>
[Collection(TokensCollection.Name)]
public sealed class TokensTests(GuardedApis cluster)
{
    const string Table = """{"TableName":"music","AttributeDefinitions":[{"AttributeName":"a","AttributeType":"S"}],"KeySchema":["""
        + """{"AttributeName":"a","KeyType":"HASH"}],"BillingMode":"PAY_PER_REQUEST"}""";

    [Fact]
    public async Task Over_HTTP_a_reader_cannot_write_and_a_writer_cannot_operate()
    {
        using var nobody = cluster.Http(0, null);
        Assert.Equal(HttpStatusCode.OK, (await nobody.GetAsync("/health/live")).StatusCode);
        foreach (var path in new[]
        {
            "/v1/kv/a", "/v1/kv/?prefix=", "/v1/tables", "/v1/members", "/metrics", "/v1/tokens", "/v1/audit", "/v1/session",
            "/v1/other", "/v1/grains", "/dashboard/stream", "/dashboard/state?kind=board&identity=a",
        })
            Assert.Equal(HttpStatusCode.Unauthorized, (await nobody.GetAsync(path)).StatusCode);

        Assert.Equal(HttpStatusCode.OK, (await nobody.GetAsync("/")).StatusCode); // the sign-in page

        using var reader = cluster.Http(0, "reader");
        Assert.Equal(HttpStatusCode.OK, (await reader.PostAsync("/v1/grains/board/http/CounterGet", null)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await reader.PostAsync("/v1/grains/board/http/CounterAdd", null)).StatusCode);
        Assert.Equal((200, 403, 403), await ManageAsync("reader"));
        Assert.Equal((200, 200, 403), await ManageAsync("writer"));
        Assert.Equal((200, 200, 200), await ManageAsync("operator"));

        async Task<(int Read, int Write, int Operate)> ManageAsync(string token)
        {
            using var http = cluster.Http(1, token);
            return (
                (int)(await http.GetAsync("/v1/members")).StatusCode,
                (int)(await http.PutAsync("/v1/kv/http", new StringContent("v"))).StatusCode,
                (int)(await http.GetAsync("/v1/tokens")).StatusCode);
        }
    }

    [Fact]
    public async Task Over_DynamoDB_a_reader_cannot_write()
    {
        Assert.Equal("UnrecognizedClientException", await cluster.DynamoDbAsync(0, null, "ListTables", "{}"));
        Assert.Equal("UnrecognizedClientException", await cluster.DynamoDbAsync(0, "actk_other", "ListTables", "{}"));
        Assert.Equal("", await cluster.DynamoDbAsync(0, "reader", "ListTables", "{}"));
        Assert.Equal("AccessDeniedException", await cluster.DynamoDbAsync(0, "reader", "CreateTable", Table));
        Assert.Equal("", await cluster.DynamoDbAsync(1, "writer", "CreateTable", Table));
        Assert.Equal(
            "AccessDeniedException",
            await cluster.DynamoDbAsync(0, "reader", "ExecuteStatement", """{"Statement":"DELETE FROM music WHERE a = 'b'"}"""));
        Assert.Equal("", await cluster.DynamoDbAsync(0, "reader", "ExecuteStatement", """{"Statement":"select * from music"}"""));
    }

    [Fact]
    public async Task Over_gRPC_a_reader_cannot_write_and_a_writer_cannot_operate()
    {
        using var channel = GrpcChannel.ForAddress("http://" + cluster.Nodes[0].System.Address);
        var (keys, grains) = (new Keys.KeysClient(channel), new V1Grains.GrainsClient(channel));
        var (put, add) = (new PutKeyRequest { Key = "grpc" }, new CallGrainRequest { Kind = "board", Identity = "grpc", Method = "CounterAdd" });
        Assert.Equal(StatusCode.Unauthenticated, await EndAsync(keys.PutAsync(put, cluster.GrpcAs(null))));
        Assert.Equal(StatusCode.PermissionDenied, await EndAsync(keys.PutAsync(put, cluster.GrpcAs("reader"))));
        Assert.Equal(StatusCode.OK, await EndAsync(keys.PutAsync(put, cluster.GrpcAs("writer"))));
        Assert.Equal(StatusCode.OK, await EndAsync(keys.GetAsync(new GetKeyRequest { Key = "grpc" }, cluster.GrpcAs("reader"))));
        Assert.Equal(StatusCode.PermissionDenied, await EndAsync(grains.CallAsync(add, cluster.GrpcAs("reader"))));
        add.Method = "CounterGet";
        Assert.Equal(StatusCode.OK, await EndAsync(grains.CallAsync(add, cluster.GrpcAs("reader"))));
        Assert.Equal(StatusCode.OK, await EndAsync(new Health.HealthClient(channel).CheckAsync(new HealthCheckRequest(), cluster.GrpcAs(null))));

        var admin = new Protocol.V1.Cluster.ClusterClient(channel);
        var (split, me) = (new ChangePartitionRequest { Partition = 1, Split = true }, cluster.GrpcAs("operator"));
        Assert.Equal(StatusCode.PermissionDenied, await EndAsync(admin.ChangePartitionAsync(split, cluster.GrpcAs("writer"))));
        Assert.Equal(StatusCode.InvalidArgument, await EndAsync(admin.ChangePartitionAsync(new(), me)));
        Assert.Equal(StatusCode.NotFound, await EndAsync(admin.DrainMemberAsync(new() { Member = "n9" }, me)));
        Assert.Equal(StatusCode.NotFound, await EndAsync(admin.RemoveMemberAsync(new() { Member = "n9", Reason = "lost" }, me)));
        Assert.Equal(StatusCode.OK, await EndAsync(admin.ChangePartitionAsync(split, me)));
        await cluster.Nodes[0].KnowsAsync(known => known.Partitions!.Partitions.Count(p => p.CarriedBy == 0) == 5);

        static async Task<StatusCode> EndAsync<T>(AsyncUnaryCall<T> call)
        {
            await ((Task)call.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return call.GetStatus().StatusCode;
        }
    }

    [Fact]
    public async Task A_NET_client_has_the_permissions_of_its_token()
    {
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => cluster.ConnectAsync(node: 0))).Code);
        await using var reader = await cluster.ConnectAsync("reader", node: 0);
        await using var writer = await cluster.ConnectAsync("writer", node: 1);
        await writer.Kv.PutAsync("net", Encoding.UTF8.GetBytes("v"));
        Assert.NotNull(await reader.Kv.GetAsync("net"));
        await RefusedAsync(() => reader.Kv.PutAsync("net", default));
        await RefusedAsync(() => writer.Access.ListAsync());
        await RefusedAsync(() => writer.Access.CreateAsync("more", AccessRole.Operator));

        // The grain decides which of its methods are read-only.
        await writer.Grains.CallAsync<CounterValue>("board", "net", new CounterAdd { Amount = 2 });
        Assert.Equal(2, (await reader.Grains.CallAsync<CounterValue>("board", "net", new CounterGet())).Value);
        await RefusedAsync(() => reader.Grains.CallAsync<CounterValue>("board", "net", new CounterAdd { Amount = 1 }));

        // A reader must be able to send a table's definition to partitions that do not know it yet.
        var key =
            new Protocol.Tables.TableKey { Partition = { new Protocol.Tables.KeyAttribute { Name = "id", Type = Protocol.Tables.KeyType.String } } };
        Assert.True(await writer.Tables.CreateAsync("net", key));
        var table = reader.Tables.Of<System.Text.Json.JsonElement>("net");
        for (var i = 0; i < 8; i++) Assert.Equal(System.Text.Json.JsonValueKind.Undefined, (await table[$"{i}", null].GetAsync()).ValueKind);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => table["1", null].DeleteAsync());
    }

    [Fact]
    public async Task Actors_take_messages_of_writers_and_the_admin_actor_of_operators()
    {
        await using var reader = await cluster.ConnectAsync("reader", node: 0);
        await using var writer = await cluster.ConnectAsync("writer", node: 0);
        await using var me = await cluster.ConnectAsync("operator", node: 0);
        var node = cluster.Nodes[0];
        node.System.Root.SpawnNamed(Props.FromFunc(context =>
        {
            if (context.Message is GetQuarantine question) context.Respond(question);
            return Task.CompletedTask;
        }), "echo");
        Assert.NotNull(await EchoAsync(writer));
        var refused = await Assert.ThrowsAnyAsync<DeadLetterException>(() => EchoAsync(reader));
        Assert.Contains("it is a reader, not a writer", refused.Message, StringComparison.Ordinal);

        Assert.Equal(2, (await reader.Admin.MembersAsync()).Members_.Count);
        await RefusedAsync(() => writer.Admin.DrainAsync("nobody"));
        Assert.Equal(ErrorCode.NotFound, (await Assert.ThrowsAsync<NotExecutedException>(() => me.Admin.DrainAsync("nobody"))).Code);
        AuditEntry? deed = null;
        while (deed is null && !Soon.IsCancellationRequested) deed = (await me.Access.AuditAsync()).FirstOrDefault(d => d.What == "drain nobody");
        Assert.Equal(("operator", "n1", true), (deed!.By, deed.Node, deed.Outcome.Contains("no member has", StringComparison.Ordinal)));
        Assert.StartsWith("127.0.0.1:", deed.From, StringComparison.Ordinal);

        // Create a new PID each time, because a PID caches the actor system that used it.
        Task<GetQuarantine> EchoAsync(ActorClusterClient client) =>
            client.System.Root.RequestAsync<GetQuarantine>(PID.FromAddress(node.System.Address, "echo"), new GetQuarantine(), Soon);
    }

    [Fact]
    public async Task A_revoked_token_is_rejected_on_all_nodes_and_endpoints()
    {
        await using var me = await cluster.ConnectAsync("operator", node: 0);
        await cluster.CreateTokenAsync("gone", AccessRole.Writer);
        await using var client = await cluster.ConnectAsync("gone", node: 1);
        using var http = cluster.Http(1, "gone");
        using var watch = await http.GetAsync("/v1/kv/?prefix=&watch", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, watch.StatusCode);
        await client.Kv.PutAsync("gone", default);
        using var channel = GrpcChannel.ForAddress("http://" + cluster.Nodes[1].System.Address);
        using var stream = new Keys.KeysClient(channel).Watch(new WatchKeysRequest(), cluster.GrpcAs("gone"));
        Assert.True(await stream.ResponseStream.MoveNext(Soon));
        using var page = await http.GetAsync("/dashboard/stream", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        var (node, listener) = (cluster.Nodes[1], PID.FromAddress(client.System.Address, "listener"));
        await client.System.Root.RequestAsync<Subscribed>(PID.FromAddress(node.System.Address, "admin"), new Subscribe(), Soon);
        Assert.True(node.Access.Actors.MayNotify(listener, node.System.Address));
        var members = client.Admin.WatchAsync(ct: Soon).CountAsync().AsTask();

        await me.Access.RevokeAsync("gone");
        await page.Content.ReadAsStringAsync().WaitAsync(Soon); // the stream ends
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => members)).Code);
        Assert.False(node.Access.Actors.MayNotify(listener, node.System.Address));
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("/v1/kv/gone")).StatusCode);
        await watch.Content.ReadAsStringAsync().WaitAsync(Soon); // the watch ends
        var ended = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (await stream.ResponseStream.MoveNext(Soon)) Assert.NotEmpty(stream.ResponseStream.Current.Position);
        });
        Assert.Equal(StatusCode.Unauthenticated, ended.StatusCode);
        Assert.Equal("UnrecognizedClientException", await cluster.DynamoDbAsync(1, "gone", "ListTables", "{}"));
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => client.Kv.GetAsync("gone"))).Code);
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => client.Admin.MembersAsync())).Code);
    }

    [Fact]
    public async Task A_token_for_a_prefix_watches_a_single_key_in_it()
    {
        await using var me = await cluster.ConnectAsync("operator", node: 0);
        await cluster.CreateTokenAsync("orders", AccessRole.Reader, new AccessLimits { Keys = { "orders/" } });
        await using var client = await cluster.ConnectAsync("orders", node: 0);

        var first = client.Kv.WatchKey("orders/1").FirstAsync(Soon).AsTask();
        while (!first.IsCompleted) await me.Kv.PutAsync("orders/1", default);

        Assert.Equal("orders/1", (await first).Key);
        await RefusedAsync(() => client.Kv.WatchKey("other").FirstAsync(Soon).AsTask());
    }

    [Fact]
    public async Task A_peer_without_the_cluster_secret_is_rejected_as_a_node()
    {
        var address = cluster.Nodes[0].System.Address;
        await using var links = new NodeLinks(new LinkOptions { ConnectTimeout = WaitTimeout }, TimeProvider.System);
        links.IntroduceAs("127.0.0.1:1", "impostor");
        var (outcome, _, why) = await links.AskAsync(address, new LinkMessage { GetRoutes = new GetRoutes() }, TimeSpan.FromSeconds(30), Soon);
        Assert.Equal(LinkOutcome.NotSent, outcome);
        Assert.Contains("it has not proved with TLS that it has the cluster's secret", why, StringComparison.Ordinal);

        var system = new ActorSystem().WithRemote(
            RemoteConfig.BindToLocalhost().WithConnections().WithProtoMessages(OutcomeReflection.Descriptor, AdminReflection.Descriptor));
        await system.Remote().StartAsync();
        await Assert.ThrowsAsync<DeadLetterException>(
            () => system.Root.RequestAsync<Members>(PID.FromAddress(address, "admin"), new GetMembers(), Soon));
        await system.Remote().ShutdownAsync();
        await system.DisposeAsync();
    }

    /// <summary>A reply goes to whatever address the sender claims, so the node must verify that peer.</summary>
    [Fact]
    public async Task A_node_calls_only_with_TLS()
    {
        using var stranger = new TcpListener(IPAddress.Loopback, 0);
        stranger.Start();
        await using var reader = await cluster.ConnectAsync("reader", node: 0);
        var question = new Proto.MessageEnvelope(new GetMembers(), PID.FromAddress(stranger.LocalEndpoint.ToString()!, "anybody"));
        reader.System.Root.Send(PID.FromAddress(cluster.Nodes[0].System.Address, "admin"), question);
        using var caller = await stranger.AcceptTcpClientAsync(Soon);
        Assert.Equal(22, caller.GetStream().ReadByte()); // the first byte of a handshake

        var other = PID.FromAddress(cluster.Nodes[1].System.Address, "admin");
        Assert.Equal(2, (await cluster.Nodes[0].System.Root.RequestAsync<Members>(other, new GetMembers(), Soon)).Members_.Count);
    }

    static async Task RefusedAsync(Func<Task> request) =>
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAsync<NotExecutedException>(request)).Code);
}
