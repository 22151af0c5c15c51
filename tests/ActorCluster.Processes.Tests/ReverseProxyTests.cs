using System.Net;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Processes.Tests;

/// <summary>The dashboard, the HTTP API and actorctl behind a real nginx. <c>.ci/checks/reverse-proxy</c> runs these tests.</summary>
public sealed class ReverseProxyTests(LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    /// <summary>The test browser resolves this name to loopback. Unlike localhost, it gets no Sec-Fetch-Site header without TLS.</summary>
    const string PublicHost = "cluster.test";

    /// <summary>Common configurations, in which UPSTREAM stands for the node's HTTP address.</summary>
    static readonly (string Scheme, string Prefix, string Locations)[] Setups =
    [
        ("http", "", "location / { proxy_pass http://UPSTREAM; }"),
        ("http", "", "location / { proxy_pass http://UPSTREAM; proxy_set_header Host $host; }"),
        ("http", "", "location / { proxy_pass http://UPSTREAM; proxy_set_header Host $http_host; }"),
        ("https", "", "location / { proxy_pass http://UPSTREAM; }"),
        ("https", "", """
            location / {
              proxy_pass http://UPSTREAM; proxy_set_header Host $host; proxy_set_header X-Forwarded-Host $http_host;
              proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
            }
            """),
        ("http", "/cluster", "location /cluster/ { proxy_pass http://UPSTREAM/; }"),
        ("https", "/cluster", Documented("location /cluster/")),
    ];

    [LongFact(Nginx.Variable)]
    public async Task An_operator_signs_in_watches_writes_and_signs_out_behind_each_setup()
    {
        await using var node = await NodeWithTokens.StartAsync();
        var token = await CreateOperatorAsync(node);
        foreach (var (scheme, prefix, locations) in Setups)
        {
            var port = Ports.Take();
            using var nginx = await StartAsync(node, port, scheme == "https" ? "ssl http2" : "", locations);
            var root = new Uri($"{scheme}://{PublicHost}:{port}{prefix}/");
            await using var window = await browser.OpenAsync(root, new() { IgnoreHTTPSErrors = true });
            var page = window.Page;
            await window.ShowsAsync("#live", "Signed out");
            await window.SubmitAsync("#sign-in", token);
            await window.ShowsAsync("#sum-members", "1 of 1");
            Assert.Equal((locations, scheme == "https"), (locations, Assert.Single(await page.Context.CookiesAsync()).Secure));

            await page.ClickAsync("nav a[data-view=access]");
            await window.SubmitAsync("#new-token", $"token{port}");
            await window.ShowsAsync("#token-text", "actk_");
            Assert.Equal("seen", await page.EvaluateAsync<string>("""
                token => new Promise((resolve, reject) => {
                  const watch = new EventSource('v1/kv/watched?watch');
                  watch.onopen = () => fetch('v1/kv/watched', { method: 'PUT', body: 'seen', headers: { authorization: `Bearer ${token}` } });
                  watch.onmessage = event => resolve(JSON.parse(event.data).value);
                  watch.onerror = () => reject(new Error('The watch failed.'));
                })
                """, token).WaitAsync(ProcessCluster.Patience));

            await page.ClickAsync("#sign-out");
            await window.ShowsAsync("#live", "Signed out");
            await page.GotoAsync($"{root}docs");
            await page.ClickAsync("#operations-Health-GetLiveness button");
            var response = await page.RunAndWaitForResponseAsync(() => page.ClickAsync(".execute"), "**/health/live");
            Assert.Equal(($"{root}health/live", 200), (response.Url, response.Status));
        }
    }

    [LongFact(Nginx.Variable)]
    public async Task Without_tokens_the_setting_admits_the_public_origin_and_no_other_page()
    {
        var (port, otherPort) = (Ports.Take(), Ports.Take());
        var origin = $"http://{PublicHost}:{port}";
        await using var node = await NodeWithTokens.StartAsync(more: options => (options.Tokens, options.AllowedOrigins) = (false, [origin]));
        using var other = await Nginx.StartAsync(otherPort, "", "location / { default_type text/html; return 200 ''; }");
        await using var foreign = await browser.OpenAsync(new Uri($"http://other.test:{otherPort}/"));
        const string increment = "v1/grains/counter/visits/CounterAdd";
        const string post = """url => fetch(url, { method: 'POST', mode: 'no-cors', body: '{"amount":1}' }).then(response => response.text())""";
        var count = 0;
        foreach (var (_, _, locations) in Setups[..3])
        {
            using var nginx = await StartAsync(node, port, "", locations);
            await foreign.Page.EvaluateAsync(post, $"{origin}/{increment}");
            await foreign.Page.EvaluateAsync(post, node.Dashboard + increment);

            await using var window = await browser.OpenAsync(new Uri(origin));
            await window.ShowsAsync("#sum-members", "1 of 1");
            var reply = await window.Page.EvaluateAsync<string>(post.Replace("no-cors", "cors", StringComparison.Ordinal), increment);
            Assert.Equal($$"""{"value":"{{++count}}"}""", reply.Replace(" ", "", StringComparison.Ordinal));
        }
    }

    [LongFact(Nginx.Variable)]
    public async Task The_documented_prefix_passes_keys_and_requests_without_a_body_unchanged()
    {
        await using var node = await NodeWithTokens.StartAsync(more: options => options.Tokens = false);
        var port = Ports.Take();
        using var nginx = await StartAsync(node, port, "", Documented("location /cluster/"));
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}/cluster/") };
        const string key = "v1/kv/a//b%2F%3F%25%20c";

        Assert.Equal(HttpStatusCode.OK, (await http.PutAsync(key + "?ttl=1h", new ByteArrayContent(new byte[1024 * 1024]))).StatusCode);

        Assert.Equal(1024 * 1024, (await http.GetByteArrayAsync(new Uri(node.Dashboard, key))).Length);
        Assert.Equal(HttpStatusCode.OK, (await http.PostAsync("v1/leases?ttl=1m", null)).StatusCode);
        Assert.Contains($"\"http://127.0.0.1:{port}/cluster\"", await http.GetStringAsync("openapi/v1.json"), StringComparison.Ordinal);
    }

    [LongFact(Nginx.Variable)]
    public async Task Actorctl_works_through_grpc_pass_and_proxy_pass()
    {
        await using var node = await NodeWithTokens.StartAsync();
        var tokenFile = Path.GetTempFileName();

        // Without its fingerprint, a token does not ask for the nodes' TLS, which the proxy lacks.
        await File.WriteAllTextAsync(tokenFile, (await CreateOperatorAsync(node)).Split('.')[0]);
        var (grpcPort, httpPort) = (Ports.Take(), Ports.Take());
        using var grpc = await StartAsync(node, grpcPort, "http2", Documented("location / {\n    grpc_pass"));
        using var http = await StartAsync(node, httpPort, "", Setups[0].Locations);
        var via = $"{node.Address}=127.0.0.1:{grpcPort},{node.Dashboard.Authority}=127.0.0.1:{httpPort}";
        (string Command, string Output)[] steps =
        [
            ("members", "n1"), ("kv put greeting hello", ""), ("kv get greeting", "hello"), ("""grain call counter a CounterAdd {"amount":7}""", "7"),
        ];
        foreach (var (command, expected) in steps)
        {
            var output = await ActorCtlProcess.SucceedAsync(
                [.. command.Split(' '), "--seeds", $"127.0.0.1:{grpcPort}", "--via", via, "--token-file", tokenFile, "--timeout", "30"]);
            Assert.Contains(expected, output, StringComparison.Ordinal);
        }

        File.Delete(tokenFile);
    }

    static async Task<string> CreateOperatorAsync(NodeWithTokens node)
    {
        await using var client = await node.ConnectAsync();
        return await client.Access.CreateAsync("me", AccessRole.Operator);
    }

    static Task<Nginx> StartAsync(NodeWithTokens node, int port, string listenOptions, string locations) => Nginx.StartAsync(
        port,
        listenOptions,
        locations.Replace("127.0.0.1:8080", "UPSTREAM", StringComparison.Ordinal).Replace("127.0.0.1:4050", node.Address, StringComparison.Ordinal)
            .Replace("UPSTREAM", node.Dashboard.Authority, StringComparison.Ordinal));

    /// <summary>Returns the nginx snippet of the manual that starts with a text.</summary>
    static string Documented(string start) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "reverse-proxy.md")).Split("```")
        .Single(block => block.StartsWith($"nginx\n{start}", StringComparison.Ordinal))["nginx".Length..];
}
