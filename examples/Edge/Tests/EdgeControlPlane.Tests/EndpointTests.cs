using System.Net;
using System.Net.Http.Headers;

namespace EdgeControlPlane.Tests;

/// <summary>Tests the API's error responses, and the endpoints that the end-to-end tests do not cover.</summary>
[Collection(nameof(ControlPlane))]
public sealed class EndpointTests(ControlPlane plane)
{
    /// <summary>Each case has a method, a path, a body, and the fields that the error response names.</summary>
    public static TheoryData<string, string, string, string> Wrong => new()
    {
        { "POST", "nodes/register", """{}""", "name region" },
        { "POST", "nodes/register", """{"name":"a","region":"b","key":"short"}""", "key" },
        { "POST", "nodes/register", """{"name":"a","region":"b","labels":{"no name":"x","tier":"it's"}}""", "labels.no name labels.tier" },
        { "POST", "functions/register", """{"name":"a/b","entrypoint":""}""", "name entrypoint" },
        { "POST", "functions/register", """{"name":"ab","memory_pages":-1,"max_execution_ms":0}""", "memory_pages max_execution_ms" },
        { "POST", "functions", """{"name":"wrong","quota":{"concurrent":0}}""", "quota.concurrent" },
        { "POST", "functions/wrong/deploy", """{"version":0,"pop_selector":"region="}""", "version pop_selector" },
        { "POST", "functions/wrong/upload", "no module", "file" },
        { "POST", "schemas", """{"version":0}""", "version up_sql down_sql" },
        { "POST", "routes", """{"host":"","path":"x","function_id":"?"}""", "host path function_id" },
        { "POST", "routes", """{"path":"/x","function_id":"f","methods":["get"],"priority":9999}""", "methods priority" },
        { "POST", "routes", """{"path":"/x","function_id":"nothing"}""", "function_id" },
        { "POST", "keys", """{"name":"","per_minute":0}""", "name per_minute" },
        { "POST", "nodes/register", """{"name":1}""", "name" },
        { "POST", "functions/wrong/deploy", """{"pop_selecter":"region=='tokyo'"}""", "pop_selecter" },
        { "POST", "functions/wrong/deploy", """{"target_pop":[],"strategy":"push"}""", "target_pop strategy" },
        { "POST", "functions", """{"name":"wrong","runtime":"jvm","pop_selector":"("}""", "runtime pop_selector" },
        { "POST", "functions/wrong/upload", "", "file" },
        { "POST", "routes", """{"path":"/x","function_id":"f","methods":null}""", "methods" },
        { "PUT", "schemas/1", """{}""", "up_sql down_sql" },
        { "POST", "nodes/{id}/heartbeat", """{"cpu_percent":-1,"mem_bytes":-1,"functions":[null]}""", "cpu_percent mem_bytes functions" },
        { "POST", "nodes/{id}/heartbeat", """{"functions":[{"id":"f"}]}""", "functions[0].version functions[0].state" },
        { "POST", "nodes/{id}/heartbeat", """{"functions":[{"id":"f","version":1,"state":7}]}""", "functions[0].state" },
        { "POST", "nodes/{id}/sync", """{"functions":[]}""", "schema_version" },
        { "POST", "nodes/{id}/sync", """{"schema_version":0,"functions":[{"name":"f","hash":""}]}""", "functions[0].version" },
        { "POST", "nodes/{id}/sync/ack", """{"sync_id":"s","result":{"sucess":true}}""", "result.success" },
        { "POST", "nodes/register", """{"name":"a","region":"b","lables":{}}""", "lables" },
        { "POST", "nodes/register", """{"name":"a","region":"b","region":"c"}""", "region" },
        { "POST", "functions", """{"name":"wrong","quota":{"concurent":1}}""", "concurent" },
        { "POST", "routes", """{"path":"/x","function_id":"f","pop_selecter":"region=='a'"}""", "pop_selecter" },
        { "POST", "keys", """{"name":"k","role":"developer","project":["shop"]}""", "project" },
        { "POST", "keys", """{"name":"k","role":"installer, developer"}""", "role" },
        { "POST", "devices/d/commands", """{"command_type":"reboot","paylod":{}}""", "paylod" },
        { "PUT", "schemas/1", """{"version":2,"up_sql":"a","down_sql":"b"}""", "version" },
        { "POST", "functions/wrong/rollback?verison=1", "", "verison" },
        { "GET", "nodes?regoin=tokyo", "", "regoin" },
        { "GET", "nodes?status=7", "", "status" },
        { "POST", "nodes/{id}/sync", """{"schema_version":-1}""", "schema_version functions" },
        { "POST", "nodes/{id}/sync/ack", """{}""", "sync_id result" },
        { "GET", "nodes?limit=many", "", "limit" },
        { "GET", "nodes?limit=1000", "", "limit" },
        { "GET", "nodes?status=asleep", "", "status" },
        { "GET", "nodes?from=here", "", "from" },
    };

    [Theory, MemberData(nameof(Wrong))]
    public async Task Validation_errors_name_their_field(string method, string path, string body, string fields)
    {
        if (path.StartsWith("functions/wrong", StringComparison.Ordinal)) await RegisterAsync("wrong");
        using var content = new StringContent(body, null, "application/json");
        var sent = method == "GET" ? null : content;
        var node = path.Contains("{id}", StringComparison.Ordinal) ? await RegisterNodeAsync("wrong") : null;
        path = $"/api/v1/{path}".Replace("{id}", node?.Node.Id, StringComparison.Ordinal);
        var error = (await plane.SendAsync<ErrorBody>(new HttpMethod(method), path, sent, node?.Token, HttpStatusCode.BadRequest)).Error;
        Assert.Equal(fields, string.Join(' ', error.Details!.Keys));
        Assert.False(error.Retryable);
    }

    [Theory]
    [InlineData("GET", "nodes/nobody", HttpStatusCode.NotFound)]
    [InlineData("DELETE", "nodes/nobody", HttpStatusCode.NotFound)]
    [InlineData("GET", "functions/nothing", HttpStatusCode.NotFound)]
    [InlineData("DELETE", "functions/nothing", HttpStatusCode.NotFound)]
    [InlineData("POST", "functions/nothing/rollback", HttpStatusCode.NotFound)]
    [InlineData("POST", "nodes/register", HttpStatusCode.BadRequest)]
    [InlineData("GET", "functions/nothing/download", HttpStatusCode.NotFound)]
    [InlineData("GET", "schemas/77", HttpStatusCode.NotFound)]
    [InlineData("DELETE", "routes/nowhere", HttpStatusCode.NotFound)]
    [InlineData("DELETE", "keys/none", HttpStatusCode.NotFound)]
    [InlineData("GET", "elsewhere", HttpStatusCode.NotFound)]
    [InlineData("PATCH", "routes", HttpStatusCode.MethodNotAllowed)]
    public async Task Missing_resources_return_one_error_format(string method, string path, HttpStatusCode expected)
    {
        var error = (await plane.SendAsync<ErrorBody>(new HttpMethod(method), $"/api/v1/{path}", expected: expected)).Error;
        Assert.NotEmpty(error.Message);
    }

    [Theory]
    [InlineData("multipart/form-data", "")]
    [InlineData("multipart/mixed; boundary=b", "--b--")]
    [InlineData("multipart/form-data; boundary=b", "--b--")]
    [InlineData("multipart/form-data; boundary=b", "--b\r\nContent-Disposition: form-data; name=file; filename=f\r\n\r\ncut sho")]
    public async Task A_form_without_a_complete_file_is_rejected(string type, string body) =>
        Assert.Contains("form", await RefusedUploadAsync(new StringContent(body, MediaTypeHeaderValue.Parse(type))), StringComparison.Ordinal);

    [Fact]
    public async Task A_module_that_agents_cannot_run_is_rejected_with_the_reason()
    {
        (byte[] Module, string Why)[] wrong =
        [
            (new byte[ModuleChecker.MaxBytes + 1], "more than 16 MiB"),
            (Wasmtime.Module.ConvertText("""(module (import "env" "exit" (func)))"""), "imports env.exit"),
            (Modules.Make("a", entrypoint: "other"), "does not export a function 'handle'"),
            (Modules.Make("a", entrypoint: "other", more: """(func (export "handle"))"""), "exports 'handle' as () -> ()"),
            (Modules.Make("a", pages: 17), "memory_pages allows 16"),
        ];
        foreach (var (module, why) in wrong) Assert.Contains(why, await RefusedUploadAsync(new ByteArrayContent(module)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_users_with_the_same_idempotency_key_each_upload_a_version()
    {
        var url = (await RegisterAsync("shared-key")).UploadUrl;
        var other = (await plane.CreateAsync<MadeApiKey>("/api/v1/keys", new NewApiKey("other", ApiRole.Operator))).Key;
        var versions = new List<int>();
        foreach (var (name, token) in new[] { ("mine", null), ("theirs", other), ("mine", null) })
        {
            var upload = ControlPlane.Named("same", Modules.Make(name));
            versions.Add((await plane.SendAsync<FunctionVersion>(HttpMethod.Post, url, upload, token)).Version);
        }

        Assert.Equal([1, 2, 1], versions);
    }

    [Fact]
    public async Task A_late_retry_of_an_upload_creates_no_newer_version()
    {
        var url = (await RegisterAsync("repeated")).UploadUrl;
        var versions = new List<int>();
        foreach (var name in new[] { "old", "new", "old" })
            versions.Add((await plane.SendAsync<FunctionVersion>(HttpMethod.Post, url, ControlPlane.Named(name, Modules.Make(name)))).Version);

        Assert.Equal([1, 2, 1], versions);
        await plane.SendAsync<ErrorBody>(HttpMethod.Get, "/api/v1/artifacts/repeated/3", expected: HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Versions_are_numbered_and_compatible_and_are_deleted_with_their_function()
    {
        await RegisterAsync("numbers");
        var more = """(func (export "more"))""";
        Assert.Equal(1, (await UploadAsync("numbers", Modules.Make("one", more: more))).Version);
        Assert.Equal(1, (await UploadAsync("numbers", Modules.Make("one", more: more))).Version);
        await plane.SendAsync<Deployment>(HttpMethod.Post, "/api/v1/functions/numbers/deploy", new Deploy());
        var less = new ByteArrayContent(Modules.Make("two"));
        var refused = await plane.SendAsync<ErrorBody>(HttpMethod.Post, "/api/v1/functions/numbers/upload", less, expected: HttpStatusCode.Conflict);
        Assert.Contains("does not export more", refused.Error.Message, StringComparison.Ordinal);
        var form = new MultipartFormDataContent { { new ByteArrayContent(Modules.Make("two", more: more)), "file", "two.wasm" } };
        var second = await plane.SendAsync<FunctionVersion>(HttpMethod.Post, "/api/v1/functions/numbers/upload", form);
        Assert.Equal(2, second.Version);

        await plane.SendAsync<Deployment>(HttpMethod.Post, "/api/v1/functions/numbers/deploy", new Deploy());
        var back = await plane.SendAsync<Deployment>(HttpMethod.Post, "/api/v1/functions/numbers/rollback");
        Assert.Equal((1, "version 2 was rolled back: by hand"), (back.Version, back.Reason));

        using (var module = await plane.SendAsync(HttpMethod.Get, second.ArtifactUrl))
            Assert.Equal(second.SizeBytes, (await module.Content.ReadAsByteArrayAsync()).Length);
        Assert.Contains(second.Hash, await ArtifactsAsync(), StringComparison.Ordinal);
        await DeleteAsync("functions/numbers");
        Assert.DoesNotContain(second.Hash, await ArtifactsAsync(), StringComparison.Ordinal);
        await plane.SendAsync<ErrorBody>(HttpMethod.Get, second.ArtifactUrl, expected: HttpStatusCode.NotFound);

        async Task<string> ArtifactsAsync()
        {
            using var items = await plane.SendAsync(HttpMethod.Get, "/cluster/v1/tables/artifacts/items?partitionKey=numbers");
            return await items.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task A_module_of_many_pieces_comes_back_whole()
    {
        await RegisterAsync("large", pages: 32);
        var module = Modules.Make(new string('x', 700_000), pages: 32);
        var version = await UploadAsync("large", module);
        using var download = await plane.SendAsync(HttpMethod.Get, "/api/v1/functions/large/download");
        Assert.Equal(module, await download.Content.ReadAsByteArrayAsync());
        Assert.Equal($"\"{version.Hash}\"", download.Headers.ETag!.Tag);
    }

    [Fact]
    public async Task Routes_are_tried_by_priority_and_lead_to_nodes_that_are_online()
    {
        await RegisterAsync("routed");
        var node = (await RegisterNodeAsync("routes")).Node;
        var route = new Route { Path = "/routed/*", FunctionId = "routed", PopSelector = "region=='routes'" };
        var low = await plane.CreateAsync<Route>("/api/v1/routes", route);
        var high = await plane.CreateAsync<Route>("/api/v1/routes", low with { Path = "/routed/:id", Priority = 5 });
        await plane.SendAsync<ErrorBody>(HttpMethod.Post, "/api/v1/routes", low, expected: HttpStatusCode.Conflict);
        await plane.SendAsync<Route>(HttpMethod.Put, $"/api/v1/routes/{low.Id}", low with { Priority = 1 });
        await plane.SendAsync<ErrorBody>(HttpMethod.Put, $"/api/v1/routes/{low.Id}", low with { Path = "x" }, expected: HttpStatusCode.BadRequest);
        await plane.SendAsync<ErrorBody>(HttpMethod.Put, "/api/v1/routes/nowhere", low, expected: HttpStatusCode.NotFound);
        var ours = (await plane.GetAsync<Route[]>("/api/v1/routes")).Where(r => r.FunctionId == "routed");
        Assert.Equal([high.Id, low.Id], ours.Select(r => r.Id));
        await UntilAsync(async () =>
        {
            var live = await plane.GetAsync<LiveRoute[]>("/api/v1/gateway/routes");
            return live.Where(r => r.Route.FunctionId == "routed").All(r => r.Nodes.SequenceEqual([node.Id]));
        });
        await DeleteAsync($"routes/{low.Id}");
    }

    [Fact]
    public async Task Schema_versions_must_increase()
    {
        var schema = new Schema(5, "CREATE TABLE a (b)", "DROP TABLE a", "a");
        await plane.CreateAsync<Schema>("/api/v1/schemas", schema);
        var refused = await plane.SendAsync<ErrorBody>(HttpMethod.Post, "/api/v1/schemas", schema, expected: HttpStatusCode.Conflict);
        Assert.Contains("must be greater than the latest version, 5", refused.Error.Message, StringComparison.Ordinal);
        Assert.Equal([schema], await plane.GetAsync<Schema[]>("/api/v1/schemas"));
        Assert.Equal(schema, await plane.GetAsync<Schema>("/api/v1/schemas/5"));

        await plane.SendAsync<ErrorBody>(HttpMethod.Put, "/api/v1/schemas/4", schema with { Version = 4 }, expected: HttpStatusCode.NotFound);
        await plane.SendAsync<Schema>(HttpMethod.Put, "/api/v1/schemas/5", schema with { UpSql = "CREATE TABLE a (c)" });
        using var download = await plane.SendAsync(HttpMethod.Get, "/api/v1/schemas/5/download");
        Assert.Equal("CREATE TABLE a (c)", await download.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Nodes_are_listed_in_pages_by_region_and_status()
    {
        var nodes = new List<string>();
        for (var i = 0; i < 3; i++) nodes.Add((await RegisterNodeAsync("listed")).Node.Id);
        await UntilAsync(async () => (await PageAsync("region=listed")).Data.Count == 3);
        var first = await PageAsync("region=listed&limit=2");
        Assert.Equal(nodes.Order(), first.Data.Concat((await PageAsync($"region=listed&limit=2&from={first.Next}")).Data).Select(n => n.Id));
        Assert.Equal(3, (await PageAsync("region=listed&status=online")).Data.Count);
        Assert.Empty((await PageAsync("region=listed&status=offline")).Data);
        await DeleteAsync($"nodes/{nodes[0]}");
        await UntilAsync(async () => (await PageAsync("region=listed")).Data.Count == 2);

        Task<Page<NodeInfo>> PageAsync(string query) => plane.GetAsync<Page<NodeInfo>>($"/api/v1/nodes?{query}");
    }

    [Theory]
    [InlineData("/health", "ok")]
    [InlineData("/health/live", "ok")]
    [InlineData("/ready", "Healthy")]
    [InlineData("/health/ready", "Healthy")]
    [InlineData("/openapi.yaml", "openapi: ")]
    [InlineData("/metrics", "edge_nodes{status=\"online\"}")]
    [InlineData("/metrics", "edge_syncs_total")]
    [InlineData("/metrics", "http_server_request_duration_seconds")]
    [InlineData("/openapi/v1.json", "/api/v1/nodes/{id}/sync/ack")]
    [InlineData("/docs/index.html", "Edge control plane")]
    public async Task The_operations_endpoints_are_served(string path, string text)
    {
        Operations.CountSync(success: true); // a counter appears after its first increment
        using var answer = await plane.SendAsync(HttpMethod.Get, path);
        Assert.Contains(text, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.True(answer.Headers.Contains("X-Request-ID"));
    }

    async Task<string> RefusedUploadAsync(HttpContent file)
    {
        var url = (await RegisterAsync("wrong")).UploadUrl;
        return (await plane.SendAsync<ErrorBody>(HttpMethod.Post, url, file, expected: HttpStatusCode.BadRequest)).Error.Details!["file"];
    }

    async Task DeleteAsync(string path)
    {
        using var gone = await plane.SendAsync(HttpMethod.Delete, $"/api/v1/{path}");
        Assert.Equal(HttpStatusCode.NoContent, gone.StatusCode);
    }

    Task<RegisteredNode> RegisterNodeAsync(string region) =>
        plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("edge", region));

    Task<RegisteredFunction> RegisterAsync(string name, int pages = 16) =>
        plane.CreateAsync<RegisteredFunction>("/api/v1/functions", new RegisterFunction { Name = name, MemoryPages = pages });

    Task<FunctionVersion> UploadAsync(string function, byte[] module) =>
        plane.SendAsync<FunctionVersion>(HttpMethod.Post, $"/api/v1/functions/{function}/upload", new ByteArrayContent(module));
}
