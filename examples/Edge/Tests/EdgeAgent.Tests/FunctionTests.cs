using Edge.Contracts;
using EdgeAgent.Hot;
using EdgeAgent.Limits;
using EdgeAgent.Tests.Fixture;
using EdgeAgent.Wasm;
using FsCheck.Fluent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Wasmtime;

namespace EdgeAgent.Tests;

/// <summary>Tests real modules and their sandbox.</summary>
public sealed class FunctionTests : IDisposable
{
    const string Ok = "200 OK\n\n";
    static readonly FunctionRequest Post = new() { Method = "POST", Path = "/" };

    readonly WasmHost _host = new(new Dictionary<string, string> { ["REGION"] = "tokyo" });
    readonly HotInstances _instances;

    public FunctionTests() => _instances = new HotInstances(_host, new HotLimits(1, 10, TimeSpan.FromMinutes(5), 1 << 30), TimeProvider.System);

    public void Dispose()
    {
        _instances.Dispose();
        _host.Dispose();
    }

    /// <summary>The edge runner's property of the memory limit: pages × 64 KiB.</summary>
    [Fact]
    public void A_function_gets_its_pages_and_not_one_more()
    {
        // The response has one byte for each page that it could allocate.
        var module = Module.FromText(_host.Engine, "grow", $$"""
            (module (memory (export "memory") 1)
              (data (i32.const 0) "200\n\n")
              (func (export "alloc") (param i32) (result i32) (i32.const 4096))
              (func (export "handle") (param i32 i32) (result i64)
                (loop $more (br_if $more (i32.ne (memory.grow (i32.const 1)) (i32.const -1))))
                (i64.extend_i32_u (i32.add (memory.size) (i32.const 5)))))
            """);
        Prop.ForAll(Gen.Choose(1, 300).ToArbitrary(), pages =>
        {
            using var instance = new FunctionInstance(_host, module, Wat.Describe([], pages: pages));
            return instance.Call(Post.ToJson().Span).Body.Length == pages && instance.MemoryBytes == pages * 65_536;
        }).MustHold();
        Assert.Equal(
            FunctionFault.Unusable,
            Assert.Throws<FunctionException>(() => new FunctionInstance(_host, module, Wat.Describe([], pages: 0))).Fault);
    }

    /// <summary>The edge runner's property of the time limit.</summary>
    [Fact]
    public void An_endless_function_is_interrupted_under_any_limit()
    {
        var module = Module.FromBytes(_host.Engine, "endless", Wat.Sample("endless"));
        Prop.ForAll(Gen.Choose(1, 12).ToArbitrary(), milliseconds => Record.Exception(() =>
        {
            using var instance = new FunctionInstance(_host, module, Wat.Describe([], milliseconds: milliseconds));
            instance.Call(Post.ToJson().Span);
        }) is FunctionException { Fault: FunctionFault.TimedOut }).MustHold();
    }

    /// <summary>The edge runner's property of the limits of WASI.</summary>
    [Fact]
    public void A_function_cannot_open_any_file()
    {
        var paths = Gen.Elements(".", "..", "", "functions", "hello.wat").NonEmptyListOf().Select(parts => string.Join('/', parts));
        Prop.ForAll(Gen.Choose(0, 8).ToArbitrary(), paths.ToArbitrary(), (folder, path) =>
        {
            // The path is the body of its response. It traps if the file opens.
            var wasm = Wat.Answering(Ok + path, $"""
                (if (i32.eqz (call $open (i32.const {folder}) (i32.const 0) (i32.const {Ok.Length}) (i32.const {path.Length}) (i32.const 0)
                  (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 2048))) (then unreachable))
                """, """(import "wasi_snapshot_preview1" "path_open" (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))""");
            using var module = Module.FromBytes(_host.Engine, "open", wasm);
            using var instance = new FunctionInstance(_host, module, Wat.Describe(wasm, milliseconds: 20_000));
            return instance.Call(Post.ToJson().Span).Status == 200;
        }).MustHold();
    }

    [Fact]
    public async Task An_endless_function_is_interrupted_while_others_keep_responding()
    {
        var (endless, hello) = (Serve(Wat.Sample("endless"), milliseconds: 200), Serve(Wat.Sample("hello")));
        var began = TimeProvider.System.GetTimestamp();
        var calls = Enumerable.Range(0, 4).Select(_ => Task.Run(() => FaultAsync(endless))).ToList();
        Assert.Equal(200, (await hello.CallAsync(Post, default)).Status);
        Assert.All(await Task.WhenAll(calls), fault => Assert.Equal(FunctionFault.TimedOut, fault));
        Assert.True(TimeProvider.System.GetElapsedTime(began).TotalMilliseconds >= 200, "they were ended before their time");
        Assert.Equal(1, _instances.Count);
    }

    [Fact]
    public async Task A_function_sees_only_the_variables_that_it_is_given_no_files_and_cannot_wait()
    {
        const string wasi = "wasi_snapshot_preview1";
        // Each call's result is put into the status: 200 + number of variables, of folders that are not open (8 is EBADF), 58 for ENOTSUP.
        async Task<int> StatusAsync(string import, string call)
        {
            var module = Wat.Answering("2000\n\n", $$"""
                (local $n i32)
                (local.set $n {{call}})
                (i32.store8 (i32.const 1) (i32.add (i32.const 48) (i32.div_u (local.get $n) (i32.const 10))))
                (i32.store8 (i32.const 2) (i32.add (i32.const 48) (i32.rem_u (local.get $n) (i32.const 10))))
                (i32.store8 (i32.const 3) (i32.const 10))
                """, import);
            return (await Serve(module).CallAsync(Post, default)).Status;
        }

        Assert.Equal(201, await StatusAsync(
            $"""(import "{wasi}" "environ_sizes_get" (func $sizes (param i32 i32) (result i32)))""",
            "(block (result i32) (drop (call $sizes (i32.const 64) (i32.const 68))) (i32.load (i32.const 64)))"));
        Assert.Equal(208, await StatusAsync(
            $"""(import "{wasi}" "fd_prestat_get" (func $folder (param i32 i32) (result i32)))""",
            "(call $folder (i32.const 3) (i32.const 64))"));
        Assert.Equal(258, await StatusAsync(
            $"""(import "{wasi}" "poll_oneoff" (func $wait (param i32 i32 i32 i32) (result i32)))""",
            "(call $wait (i32.const 64) (i32.const 128) (i32.const 1) (i32.const 192))"));
        var other = Wat.Answering(Ok, imports: """(import "env" "system" (func (param i32) (result i32)))""");
        Assert.Contains("env::system", Assert.Throws<FunctionException>(() => Serve(other).Check()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_function_can_call_only_the_allowed_services()
    {
        var heard = 0;
        await using var other = await StartAsync(app => app.MapFallback(() => Interlocked.Increment(ref heard)));
        await using var service = await StartAsync(app =>
        {
            app.MapPut("/stock", async (HttpRequest request) =>
                $"{request.Host.Host} {request.Headers["x-from"]} {await new StreamReader(request.Body).ReadToEndAsync()}");
            app.MapGet("/never", (HttpContext http) => Task.Delay(Timeout.Infinite, http.RequestAborted));
            app.MapGet("/elsewhere", () => Results.Redirect(other.Urls.Single()));
        });
        using var host = new WasmHost(fetch: new HttpFetch([new Uri(service.Urls.Single())], 1 << 20));

        var headers = """{"x-from":"edge","host":"inner"}""";
        var put = $$"""{"method":"PUT","url":"{{service.Urls.Single()}}/stock","headers":{{headers}},"body":"5 books"}""";
        Assert.Equal("200: 127.0.0.1 edge 5 books", Ask(host, put));
        Assert.Equal("302: ", Ask(host, $$"""{"url":"{{service.Urls.Single()}}/elsewhere"}"""));
        Assert.StartsWith("403: ", Ask(host, $$"""{"url":"{{other.Urls.Single()}}"}"""), StringComparison.Ordinal);
        Assert.StartsWith("403: ", Ask(_host, $$"""{"url":"{{other.Urls.Single()}}"}"""), StringComparison.Ordinal);
        Assert.StartsWith("400: ", Ask(host, "{}"), StringComparison.Ordinal);
        // The fetch times out together with the request, so the function either sees the timeout or is interrupted.
        var late = Record.Exception(() =>
            Assert.StartsWith("504: ", Ask(host, $$"""{"url":"{{service.Urls.Single()}}/never"}""", milliseconds: 50), StringComparison.Ordinal));
        Assert.True(late is null or FunctionException { Fault: FunctionFault.TimedOut }, $"{late}");
        Assert.Equal(0, heard);
    }

    static async Task<WebApplication> StartAsync(Action<WebApplication> map)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        map(app);
        await app.StartAsync();
        return app;
    }

    /// <summary>Runs a function that makes an HTTP request and returns the response that it received.</summary>
    static string Ask(WasmHost host, string request, int milliseconds = 20_000)
    {
        var text = $$"""
            (module (import "edge" "http_fetch" (func $fetch (param i32 i32) (result i64)))
              (memory (export "memory") 1)
              (data (i32.const 0) "{{request.Replace("\"", "\\\"", StringComparison.Ordinal)}}")
              (func (export "alloc") (param i32) (result i32) (i32.const 4096))
              (func (export "handle") (param i32 i32) (result i64) (call $fetch (i32.const 0) (i32.const {{request.Length}}))))
            """;
        using var instance = new FunctionInstance(host, Module.FromText(host.Engine, "ask", text), Wat.Describe([], milliseconds: milliseconds));
        var response = instance.Call(Post.ToJson().Span);
        return $"{response.Status}: {System.Text.Encoding.UTF8.GetString(response.Body.Span)}";
    }

    [Fact]
    public async Task The_result_of_a_function_is_validated()
    {
        Assert.Equal(FunctionFault.Trapped, await FaultAsync(Serve(Wat.Sample("fragile"))));
        Assert.Equal(FunctionFault.Trapped, await FaultAsync(Serve(Wat.Sample("hungry"))));
        Assert.Equal(FunctionFault.Trapped, await FaultAsync(Serve(Module.ConvertText("""
            (module (memory (export "memory") 1) (func (export "alloc") (param i32) (result i32) (i32.const 0))
              (func $f (export "handle") (param i32 i32) (result i64) (i64.add (i64.const 1) (call $f (i32.const 0) (i32.const 0)))))
            """))));
        Assert.Equal(FunctionFault.BadAnswer, await FaultAsync(Serve(Wat.Answering("Hello"))));
        Assert.Equal(FunctionFault.BadAnswer, await FaultAsync(Serve(Wat.Answering(Ok, "(return (i64.const -1))"))));
        Assert.Equal(FunctionFault.Unusable, await FaultAsync(Serve(Module.ConvertText("(module)"))));
    }

    /// <summary>The agent either converts a function's output to a response or rejects it.</summary>
    [Fact]
    public void Responses_are_parsed_or_rejected()
    {
        var response = FunctionAnswer.Parse("HTTP/1.1 201 Created\r\nX-One: 1\r\nX-Two:two \r\n\r\na\n\nb"u8.ToArray());
        Assert.Equal((201, "X-One=1,X-Two=two"), (response.Status, string.Join(',', response.Headers.Select(h => $"{h.Key}={h.Value}"))));
        Assert.Equal("a\n\nb"u8, response.Body.Span);
        var pieces = Gen.Elements("200", "HTTP/1.1 ", " ", "\n", "\r\n", "a: b", ":", "é", "\0", "99").ListOf();
        Prop.ForAll(pieces.ToArbitrary(), all =>
        {
            try
            {
                var parsed = FunctionAnswer.Parse(System.Text.Encoding.UTF8.GetBytes(string.Concat(all)));
                return parsed.Status is >= 200 and < 600
                    && parsed.Headers.All(h => h.Key.Length > 0 && !h.Value.Contains('\0', StringComparison.Ordinal));
            }
            catch (FunctionException e)
            {
                return e.Fault == FunctionFault.BadAnswer;
            }
        }).MustHold();
    }

    [Fact]
    public async Task A_failing_function_opens_its_breaker_and_its_quota_is_enforced()
    {
        var failing = Serve(Wat.Sample("fragile"));
        for (var i = 0; i < CircuitBreaker.FewestFailures; i++) Assert.Equal(FunctionFault.Trapped, await FaultAsync(failing));
        Assert.Equal(FunctionFault.Resting, await FaultAsync(failing));

        var limited = Serve(Wat.Sample("hello"), quota: new FunctionQuota { PerMinute = 1 });
        await limited.CallAsync(Post, default);
        Assert.Equal(FunctionFault.OverQuota, await FaultAsync(limited));
    }

    static async Task<FunctionFault> FaultAsync(ServedFunction function) =>
        (await Assert.ThrowsAsync<FunctionException>(() => function.CallAsync(Post, default))).Fault;

    ServedFunction Serve(byte[] wasm, int milliseconds = 20_000, FunctionQuota? quota = null) =>
        new(
            Wat.Describe(wasm, milliseconds: milliseconds, quota: quota),
            Module.FromBytes(_host.Engine, "test", wasm),
            new QuotaMeter(),
            _instances,
            TimeProvider.System);
}
