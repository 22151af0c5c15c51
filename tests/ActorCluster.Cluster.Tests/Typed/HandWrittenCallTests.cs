using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Grains;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>JSON that a user writes for an interface method. HTTP, gRPC and <c>actorctl grain call</c> share this path.</summary>
public sealed class HandWrittenCallTests(HandWrittenCallTests.Application application) : IClassFixture<HandWrittenCallTests.Application>
{
    [Theory]
    [InlineData("Add", """{"sku":"a","count":5}""", "a 5 True")]
    [InlineData("Add", """{"sku":"a","amount":5,"wrap":false}""", "a 5 False")]
    [InlineData("Restock", "5", "5")]
    [InlineData("Restock", "5\t\r\r\t\r\t\r\t\n\n", "5")]
    [InlineData("Restock", """{"count":5}""", "5")]
    [InlineData("Restock", "", "1")]
    [InlineData("Restock", "{}", "1")]
    [InlineData("Refill", "5", "5")]
    [InlineData("TopUp", "5", "5")]
    [InlineData("Pack", """{"Label":"x","Coins":[{"Currency":"SEK","Count":3}]}""", "x 3")]
    [InlineData("Pack", """{"parcel":{"Label":"x","Coins":[]}}""", "x 0")]
    [InlineData("Ship", """{"Label":"x","Coins":[]}""", "x 2")]
    [InlineData("Ship", """{"parcel":{"Label":"x","Coins":[]},"days":7}""", "x 7")]
    [InlineData("Tag", """{"tags":1,"b":2}""", "tags b")]
    [InlineData("IShelf.Name", "{}", "shelf")]
    [InlineData("isign.name", "", "sign")]
    [InlineData("%2FOld.IShelf%2FName", "", "shelf")]
    public async Task Valid_arguments_arrive(string method, string json, string expected)
    {
        var (status, reply) = await PostAsync(method, json);
        Assert.Equal((HttpStatusCode.OK, $"\"{expected}\""), (status, reply.GetRawText()));
    }

    [Theory]
    [InlineData("Add", """{"sku":"a","cuont":5}""", "IShelf.Add(sku, count, wrap) has no parameter 'cuont', and the argument 'count' is missing")]
    [InlineData("Add", """{"sku":"a"}""", "The required argument 'count' of IShelf.Add(sku, count, wrap) is missing")]
    [InlineData("Add", "", "'sku', 'count'")]
    [InlineData("Add", """{"sku":"a","count":5,"warp":null}""", "no parameter 'warp'")]
    [InlineData("Add", """{"sku":"a","count":"many"}""", "count")]
    [InlineData("Restock", """{"cuont":5}""", "no parameter 'cuont'")]
    [InlineData("Pack", """{"cuont":5}""", "Parcel has no property 'cuont'; its properties are: Label, Coins")]
    [InlineData("Pack", """{"Label":"x","Coins":[{"Currency":"SEK","Cuont":3}]}""", "Coins has no property 'Cuont'")]
    [InlineData("Pack", """{"Label":"x","Coins":[{"Currency":"SEK"}]}""", "Parcel.Coins[0].Count is missing")]
    [InlineData("Ship", """{"parcel":{"Label":"x","Coins":[{"Currency":"SEK"}]},"days":7}""", "Parcel.Coins[0].Count is missing")]
    [InlineData("Pack", "", "'parcel'")]
    [InlineData("Ship", """{"parcel":{"label":"x"}}""", "no property 'label'")]
    [InlineData("Ship", """{"parcel":{"Label":"x"},"dyas":7}""", "no parameter 'dyas'")]
    [InlineData("Tag", """{"a":"many"}""", "Invalid argument of IShelf.Tag(tags)")]
    [InlineData("ISign.Name", """{"count":5}""", "no parameter 'count'")]
    [InlineData("Name", "", "several methods named 'Name'")]
    public async Task Invalid_arguments_are_rejected_by_name(string method, string json, string expected)
    {
        var (status, problem) = await PostAsync(method, json);
        Assert.Equal((HttpStatusCode.BadRequest, "InvalidArgument"), (status, problem.GetProperty("code").GetString()));
        Assert.Contains(expected, problem.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_argument_name_with_invalid_Unicode_is_rejected_as_malformed_JSON()
    {
        var (status, problem) = await PostAsync("Add", """{"\ud800":5}""");
        Assert.Equal((HttpStatusCode.BadRequest, "MalformedJson"), (status, problem.GetProperty("code").GetString()));
    }

    [Fact]
    public async Task The_description_lists_callable_names_and_required_arguments()
    {
        using var http = new HttpClient();
        var kinds = JsonElement.Parse(await http.GetStringAsync($"{application.Url}/v1/grains")).GetProperty("kinds");
        var methods = kinds.EnumerateArray().Single(k => k.GetProperty("kind").GetString() == "shelf").GetProperty("methods").EnumerateArray()
            .ToDictionary(m => m.GetProperty("name").GetString()!);
        Assert.Equal(["Add", "IShelf.Name", "ISign.Name", "Pack", "Restock", "Ship", "Swap", "Tag"], methods.Keys.Order(StringComparer.Ordinal));
        Assert.Equal("""["sku","count"]""", methods["Add"].GetProperty("takes").GetProperty("required").GetRawText());
        Assert.Equal("string", methods["Swap"].GetProperty("returns").GetProperty("type").GetString());
    }

    [Fact]
    public async Task An_incoming_filter_sees_this_version_s_name_and_message_whatever_the_caller_sent()
    {
        await using var client = await ActorClusterClient.ConnectAsync([application.Address]);
        var alias = new GrainMethod<int, string>("/Old.IShelf/TopUp", GrainFormat.Json<int>(), GrainFormat.Json<string>());
        Assert.Equal("77", await client.Grains.CallAsync(alias, "shelf", "filtered", 77));
        Assert.Contains(($"/{typeof(IShelf).FullName}/Restock", (object?)77), application.Seen);
    }

    [Fact]
    public async Task An_idempotency_key_recognizes_the_same_call_from_release_0_2_from_a_reference_and_from_HTTP()
    {
        await using var client = await ActorClusterClient.ConnectAsync([application.Address]);
        var released = new GrainMethod<int, string>($"/{typeof(IShelf).FullName}/Restock", GrainFormat.Json<int>(), GrainFormat.Json<string>());
        Assert.Equal("88", await client.Once("restock").CallAsync(released, "shelf", "one", 88));
        Assert.Equal("88", await client.Once("restock").Shelf("one").Refill(88));
        Assert.Equal("88", (await PostAsync("Restock", "88", "restock")).Body.GetString());
        Assert.Single(application.Seen, call => call.Message is 88);
    }

    [Fact]
    public async Task A_call_with_an_idempotency_key_keeps_its_signature()
    {
        await using var client = await ActorClusterClient.ConnectAsync([application.Address]);
        // The caller's version of Name has an optional parameter that the host lacks.
        var newer = new GrainMethod<int, string>(
            $"/{typeof(IShelf).FullName}/Name", GrainArguments.Format<int>(typeof(IShelf), nameof(IShelf.Refill)), GrainFormat.Json<string>());
        Assert.Equal("shelf", await client.Once("default").CallAsync(newer, "shelf", "one", 1));
        await Assert.ThrowsAsync<NotExecutedException>(() => client.Once("other").CallAsync(newer, "shelf", "one", 2));
    }

    [Fact]
    public async Task A_reference_is_a_string_and_a_filter_sees_its_inherited_method_under_the_derived_interface()
    {
        var (_, reply) = await PostAsync("Swap", """{"others":["shelf/two"]}""");
        Assert.Equal("shelf/two", reply.GetString());
        await using var client = await ActorClusterClient.ConnectAsync([application.Address]);
        var other = await client.GetGrain<ISwappable>("one").Swap([client.GetGrain<IShelf>("two")]);
        Assert.Equal("sign", await other.AsReference<ISign>().Name());
        Assert.DoesNotContain(application.Seen, call => call.Method.Contains(nameof(ISwappable), StringComparison.Ordinal));
    }

    async Task<(HttpStatusCode Status, JsonElement Body)> PostAsync(string method, string json, string? key = null)
    {
        using var http = new HttpClient();
        if (key is not null) http.DefaultRequestHeaders.Add("Idempotency-Key", key);
        using var content = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await http.PostAsync($"{application.Url}/v1/grains/shelf/one/{method}", content);
        return (response.StatusCode, JsonElement.Parse(await response.Content.ReadAsStringAsync()));
    }

    public sealed class Application : IAsyncLifetime, IIncomingGrainFilter
    {
        readonly WebApplication _host;

        public Application()
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["ActorCluster:Name"] = "n1",
                ["ActorCluster:Listen"] = Address,
                ["ActorCluster:Seeds:0"] = Address,
                ["ActorCluster:Expect"] = "1",
                ["ActorCluster:DataDirectory"] = ActorClusterOptions.InMemory,
                ["ActorCluster:Partitions"] = "1",
                ["ActorCluster:RequestTimeout"] = "00:00:30",
            });
            builder.Logging.ClearProviders();
            builder.Services.AddSingleton<IIncomingGrainFilter>(this);
            builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrain<ShelfGrain>();
            builder.Services.AddAuthorization();
            _host = builder.Build();
            _host.MapActorCluster().RequireAuthorization(policy => policy.RequireAssertion(_ => true));
        }

        public string Address { get; } = Ports.TakeAddress();

        public string Url => _host.Urls.Single();

        public ConcurrentQueue<(string Method, object? Message)> Seen { get; } = new();

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            Seen.Enqueue((call.Method, call.Message));
            return next();
        }

        public async Task InitializeAsync()
        {
            await _host.StartAsync();
            await _host.Services.GetRequiredService<IGrainCaller>().Shelf("one").Name(); // Waits until the node has joined.
        }

        public async Task DisposeAsync()
        {
            await _host.StopAsync();
            await _host.DisposeAsync();
        }
    }
}

public interface ISwappable : IGrain
{
    Task<ISwappable> Swap(ISwappable[] others);
}

public interface IShelf : ISwappable
{
    Task<string> Add(string sku, [WireAlias("amount")] int count, bool wrap = true);

    [WireName("Restock"), WireAlias("TopUp")]
    Task<string> Refill(int count = 1);

    Task<string> Pack(Parcel parcel);

    Task<string> Ship(Parcel parcel, int days = 2);

    Task<string> Tag(Dictionary<string, int> tags);

    Task<string> Name();
}

[Grain("shelf")]
public interface ISign : IGrain
{
    Task<string> Name();
}

public sealed record Parcel(string Label, List<Coins> Coins);

[Grain("shelf")]
public sealed class ShelfGrain : Grain<WalletState>, IShelf, ISign
{
    public Task<ISwappable> Swap(ISwappable[] others) => others[0] is var first && first.GetPrimaryKeyString() == Identity
        ? Task.FromResult<ISwappable>(this)
        : first.Swap(others);

    public Task<string> Add(string sku, int count, bool wrap) => Task.FromResult($"{sku} {count} {wrap}");

    public Task<string> Refill(int count) => Task.FromResult($"{count}");

    public Task<string> Pack(Parcel parcel) => Task.FromResult($"{parcel.Label} {parcel.Coins.Sum(c => c.Count)}");

    public Task<string> Ship(Parcel parcel, int days) => Task.FromResult($"{parcel.Label} {days}");

    public Task<string> Tag(Dictionary<string, int> tags) => Task.FromResult(string.Join(' ', tags.Keys));

    Task<string> IShelf.Name() => Task.FromResult("shelf");

    Task<string> ISign.Name() => Task.FromResult("sign");
}
