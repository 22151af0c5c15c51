using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using V1 = ActorCluster.Protocol.V1;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// One node with a heap of 384 MiB survives clients that request more than it can hold (guarantee G9). By default only the batches run;
/// ALL_FORMS=1 adds requests that expand and clients that stop reading, on every endpoint.
/// </summary>
public sealed class LargeResponseTests : IAsyncLifetime
{
    const long HeapBytes = 384L * 1024 * 1024;
    const int Clients = 16;
    const int Items = 38;

    readonly string _dynamoDb = $"127.0.0.1:{Ports.Take()}";
    readonly HttpClient _http = new(new SocketsHttpHandler { ConnectCallback = ConnectAsync });
    readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(3));
    ProcessCluster _cluster = null!;

    NodeProcess Node => _cluster.Nodes[0];

    string Api => $"http://127.0.0.1:{Node.Settings.HttpPort}/v1";

    public async Task InitializeAsync() =>
        _cluster =
            await new ProcessClusterBuilder(Partitions: 4, "--dynamodb", _dynamoDb) { Nodes = 1, SnapshotEntries = 10_000, HeapBytes = HeapBytes }
            .StartAsync();

    public Task DisposeAsync()
    {
        _cluster.Dispose();
        _http.Dispose();
        _timeout.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Sixteen_batches_of_15_MB_all_complete()
    {
        await FillAsync(Items, new string('x', 400_000));
        var keys = string.Join(',', Enumerable.Range(0, Items).Select(i => $$$"""{"pk":{"S":"{{{i}}}"}}"""));
        var all = $$$"""{"large":{"Keys":[{{{keys}}}]}}""";

        // No client reads before all have their headers, so the responses overlap however fast the machine is.
        var first = await Task.WhenAll(
            Enumerable.Range(0, Clients).Select(_ => _http.SendAsync(BatchOf(all), HttpCompletionOption.ResponseHeadersRead)));
        await AssertNoInternalErrorAsync(first);
        await ServesSmallRequestsAsync();
        var left = await Task.WhenAll(first.Select(async response => response.IsSuccessStatusCode ? await ReadAsync(response) : (0, all)));

        foreach (var progress in left)
        {
            var (read, unprocessed) = progress;
            while (unprocessed != "{}")
            {
                (var more, unprocessed) = await ReadAsync(await RetryAsync(() => BatchOf(unprocessed)));
                read += more;
            }

            Assert.Equal(Items, read);
        }

        AssertSurvived();

        HttpRequestMessage BatchOf(string items) => DynamoDb("BatchGetItem", $$"""{"RequestItems":{{items}}}""");

        static async Task<(int Items, string Unprocessed)> ReadAsync(HttpResponseMessage response)
        {
            using var json = await JsonDocument.ParseAsync(await response.Content.ReadAsStreamAsync());
            var root = json.RootElement;
            return (root.GetProperty("Responses").GetProperty("large").GetArrayLength(), root.GetProperty("UnprocessedKeys").GetRawText());
        }
    }

    /// <summary>The number 1e125 counts as two bytes and is stored in 130, so these 16 items of one partition take 31 MB.</summary>
    [LongFact("ALL_FORMS")]
    public async Task Items_that_exceed_one_reply_are_read_in_parts()
    {
        await SucceedAsync(() => new(HttpMethod.Put, Api + "/tables/large?partitionKey=pk&sortKey=sk"));
        var numbers = string.Join(',', Enumerable.Repeat("""{"N":"1e125"}""", 15_000));
        var keys = Enumerable.Range(0, 16).Select(i => $$""" "pk":{"S":"a"},"sk":{"S":"{{i}}"} """).ToArray();
        foreach (var key in keys)
            await SucceedAsync(() => DynamoDb("PutItem", $$"""{"TableName":"large","Item":{ {{key}},"v":{"L":[{{numbers}}]} } }"""));

        var batch = $$"""{"RequestItems":{"large":{"Keys":[{ {{string.Join("},{", keys)}} }]} } }""";
        await SucceedAsync(() => DynamoDb("BatchGetItem", batch));
        await SucceedAsync(() => DynamoDb("Scan", """{"TableName":"large"}"""));
    }

    [LongFact("ALL_FORMS")]
    public async Task Requests_that_expand_are_rejected()
    {
        await FillAsync(0, "");
        var typed = $$$"""{"TableName":"large","Item":{"pk":{"S":"a"},"v":{"L":[{{{Repeated("""{"M":{}}""", 900_000)}}}]}} }""";
        var plain = $$"""{"pk":"a","v":[{{Repeated("{}", 340_000)}}]}""";

        await AllAreRejectedAsync(() => DynamoDb("PutItem", typed));
        await AllAreRejectedAsync(() => new(HttpMethod.Put, Api + "/tables/large/items") { Content = new StringContent(plain) });
        AssertSurvived();

        Task AllAreRejectedAsync(Func<HttpRequestMessage> request) => Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
        {
            using var response = await RetryAsync(request);
            Assert.Contains("more memory", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }));

        static string Repeated(string json, int count) => string.Join(',', Enumerable.Repeat(json, count));
    }

    /// <summary>JSON needs six bytes for a control character, so these responses are larger than the buffers of a socket.</summary>
    [LongFact("ALL_FORMS")]
    public async Task HTTP_clients_that_stop_reading_do_not_exhaust_the_heap()
    {
        await FillAsync(3, string.Concat(Enumerable.Repeat(@"\u0001", 400_000)));
        await PutKeyAsync();
        Func<HttpRequestMessage>[] requests =
        [
            () => DynamoDb("Scan", """{"TableName":"large"}"""),
            () => DynamoDb("ExecuteStatement", """{"Statement":"SELECT * FROM large"}"""),
            () => new(HttpMethod.Get, Api + "/tables/large/items"),
            () => new(HttpMethod.Get, Api + "/kv/?prefix=large"),
        ];

        foreach (var request in requests)
        {
            var unread = await Task.WhenAll(
                Enumerable.Range(0, 64).Select(_ => _http.SendAsync(request(), HttpCompletionOption.ResponseHeadersRead)));
            await AssertNoInternalErrorAsync(unread);
            await ServesSmallRequestsAsync();
            foreach (var response in unread) response.Dispose();
            using var again = await RetryAsync(request);
            Assert.Equal(HttpStatusCode.OK, again.StatusCode);
        }
    }

    [LongFact("ALL_FORMS")]
    public async Task Watchers_that_stop_reading_do_not_exhaust_the_heap()
    {
        var unread = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ =>
            _http.GetAsync(Api + "/kv/large?watch", HttpCompletionOption.ResponseHeadersRead)));
        using var reader = new StreamReader(await _http.GetStreamAsync(Api + "/kv/large?watch"));

        await PutKeyAsync();
        await ServesSmallRequestsAsync();
        foreach (var response in unread) response.Dispose();

        while ((await reader.ReadLineAsync(_timeout.Token))!.Length < 1024 * 1024) AssertSurvived();
        AssertSurvived();
    }

    [LongFact("ALL_FORMS")]
    public async Task Clients_of_the_cluster_port_that_stop_reading_do_not_exhaust_the_heap()
    {
        await FillAsync(3, new string('x', 400_000));
        await PutKeyAsync();
        var key = new V1.GetKeyRequest { Key = "large" };

        // The unary call is made as a streaming one, whose response the client can leave unread.
        var get = new Method<V1.GetKeyRequest, byte[]>(
            MethodType.ServerStreaming, "actorcluster.v1.Keys", "Get",
            Marshallers.Create(request => request.ToByteArray(), V1.GetKeyRequest.Parser.ParseFrom), Marshallers.Create(b => b, b => b));
        using var reader = GrpcChannel.ForAddress("http://" + Node.Settings.Address);
        await StallAsync(
            30,
            channel => channel.CreateCallInvoker().AsyncServerStreamingCall(get, null, default, key).ResponseHeadersAsync,
            meanwhile: async () =>
            {
                var rejected = await Assert.ThrowsAsync<RpcException>(() => new V1.Keys.KeysClient(reader).GetAsync(key).ResponseAsync);
                Assert.Contains("responses in flight", rejected.Message, StringComparison.Ordinal);
            });
        await StallAsync(20, channel => new V1.Tables.TablesClient(channel).Scan(new V1.ScanRequest { Table = "large" }).ResponseHeadersAsync);
        await StallAsync(1, async channel =>
        {
            var link = new Nodes.NodesClient(channel).Open();
            await link.RequestStream.WriteAsync(new LinkFrame { Greeting = new LinkGreeting { SystemId = "stalled" } });
            var reads = Enumerable.Range(1, 100).Select(number => new LinkMessage
            {
                Question = (uint)number,
                KvRequest = new KvRequest { Get = new KvGet { Key = "large" } },
            });
            await link.RequestStream.WriteAsync(new LinkFrame { Messages = { reads } });
        });

        async Task StallAsync(int callsPerChannel, Func<GrpcChannel, Task> call, Func<Task>? meanwhile = null)
        {
            var channels = Enumerable.Range(0, Clients).Select(_ => GrpcChannel.ForAddress("http://" + Node.Settings.Address)).ToArray();
            var calls = Task.WhenAll(channels.SelectMany(channel => Enumerable.Range(0, callsPerChannel).Select(_ => call(channel))));
            if (await Record.ExceptionAsync(() => calls) is { } error) Assert.Fail($"{error.Message}\n{Node.Log()}");
            if (meanwhile is not null) await meanwhile();
            await ServesSmallRequestsAsync();
            foreach (var channel in channels) channel.Dispose();
            using var again = await RetryAsync(() => new(HttpMethod.Get, Api + "/kv/?prefix=large"));
            Assert.Equal(HttpStatusCode.OK, again.StatusCode);
        }
    }

    /// <summary>A small receive buffer keeps unread responses in the node instead of in this process's socket.</summary>
    static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 128 * 1024 };
        await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, ct);
        return new NetworkStream(socket, ownsSocket: true);
    }

    void AssertSurvived() => Assert.True(Node.IsRunning && !Node.Log().Contains("OutOfMemory", StringComparison.Ordinal), Node.Log());

    async Task AssertNoInternalErrorAsync(HttpResponseMessage[] responses)
    {
        if (Array.Find(responses, response => response.StatusCode == HttpStatusCode.InternalServerError) is { } failed)
            Assert.Fail($"{await failed.Content.ReadAsStringAsync()}\n{Node.Log()}");
    }

    async Task ServesSmallRequestsAsync()
    {
        await _cluster.WriteAsync(Node, "small", "value");
        await _cluster.ReadsAsync("small", "value");
        AssertSurvived();
    }

    Task PutKeyAsync() => SucceedAsync(() => new(HttpMethod.Put, Api + "/kv/large") { Content = new ByteArrayContent(new byte[1024 * 1024]) });

    async Task FillAsync(int items, string text)
    {
        await SucceedAsync(() => new(HttpMethod.Put, Api + "/tables/large?partitionKey=pk"));
        for (var i = 0; i < items; i++)
            await SucceedAsync(() => DynamoDb("PutItem", $$$"""{"TableName":"large","Item":{"pk":{"S":"{{{i}}}"},"v":{"S":"{{{text}}}"}} }"""));
    }

    async Task SucceedAsync(Func<HttpRequestMessage> request)
    {
        using var response = await RetryAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    HttpRequestMessage DynamoDb(string operation, string body) => new(HttpMethod.Post, "http://" + _dynamoDb)
    {
        Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)),
        Headers = { { "X-Amz-Target", "DynamoDB_20120810." + operation } },
    };

    /// <summary>Retries while the node reports that it is busy, as an SDK does.</summary>
    async Task<HttpResponseMessage> RetryAsync(Func<HttpRequestMessage> request)
    {
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            AssertSurvived();
            var response = await _http.SendAsync(request(), _timeout.Token);
            var isBusy = response.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
                || (!response.IsSuccessStatusCode && (await response.Content.ReadAsStringAsync()).Contains("Throttling", StringComparison.Ordinal));
            if (!isBusy) return response;
            response.Dispose();
            await pause.WaitForNextTickAsync(_timeout.Token);
        }
    }
}
