using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Grains;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Typed.Upcasts;

/// <summary>A reference that is cast to a base interface runs the method that C# would run on the grain itself.</summary>
public sealed class UpcastTests(UpcastTests.Market market) : IClassFixture<UpcastTests.Market>
{
    [Theory]
    [InlineData("client")]
    [InlineData("node")]
    public async Task Each_declaration_runs_its_own_implementation(string caller)
    {
        var grains = caller == "client" ? market.Client : market.Grains;
        var outlet = grains.GetGrain<IOutlet>(caller, kind: "both");
        Assert.Equal("outlet", await outlet.Price());
        foreach (var both in new[] { outlet, grains.Both(caller) })
        {
            Assert.Equal("both", await both.Price());
            Assert.Equal("retail", await ((IRetail)both).Price());
            Assert.Equal("wholesale", await ((IWholesale)both).Price());
            Assert.Equal("export", await ((Export.IRetail)both).Price());
            Assert.Equal("listed", await ((IListed<string>)both).Price());
            Assert.Equal("default of both", await ((IListed<int>)both).Price());
            Assert.Equal("both tea", await both.Describe("tea"));
            Assert.Equal("default tea", await ((IDescribed)both).Describe("tea"));
            Assert.Equal(["both", "both"], await both.Offers().ToListAsync());
            Assert.Equal(["retail", "retail"], await ((IRetail)both).Offers().ToListAsync());
        }

        Assert.Equal(2, await outlet.RetailPrices());
    }

    [Fact]
    public async Task A_reference_of_a_base_interface_runs_the_same_implementation()
    {
        Assert.Equal("retail", await market.Client.GetGrain<IRetail>("base").Price());
        Assert.Equal("wholesale", await market.Client.GetGrain<IWholesale>("base").Price());
        Assert.Equal("export", await market.Client.GetGrain<Export.IRetail>("base").Price());
        Assert.Equal(1, await market.Client.Both("base").RetailPrices());
    }

    [Fact]
    public async Task A_grain_can_cast_a_reference() => Assert.Equal("retail both", await market.Client.Both("a").Through(market.Client.Both("b")));

    [Theory]
    [InlineData("send")]
    [InlineData("keyed send")]
    [InlineData("reminder")]
    [InlineData("timer")]
    public async Task A_recorded_call_keeps_its_interface(string how)
    {
        await market.Client.Both(how).Schedule(how);
        Assert.Equal("retail tea 2", await market.Sales.OrderOf(how).Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task A_call_with_an_idempotency_key_keeps_its_interface()
    {
        for (var i = 0; i < 2; i++) Assert.Equal("retail", await ((IRetail)market.Client.Once("price").Both("once")).Price());
        Assert.Equal(1, await market.Client.Both("once").RetailPrices());
    }

    /// <summary>A caller that was compiled with release 0.6.0 sends the call of the redeclaration, whichever interface it uses.</summary>
    [Fact]
    public async Task A_retry_from_a_caller_that_does_not_name_the_interface_is_recognized()
    {
        Assert.Equal("shared 1", await market.Client.Once("shared").Both("retry").Shared());
        Assert.Equal("shared 1", await ((IRetail)market.Client.Once("shared").Both("retry")).Shared());
    }

    /// <summary>A node of release 0.6.0 ignores the namespace in the name of a method, so only that may differ.</summary>
    [Fact]
    public async Task A_cast_changes_nothing_that_an_earlier_node_reads()
    {
        var spy = new Spy(market.Client);
        await spy.Both("spied").Shared();
        await ((IRetail)spy.Both("spied")).Shared();
        Assert.All(spy.Calls, call => Assert.Matches(@"^/[^/]+\.IBoth/Shared$", call.Name));
        Assert.Equal(spy.Calls[0].Bytes, spy.Calls[1].Bytes);
    }

    [Fact]
    public async Task A_base_that_the_node_does_not_know_is_served_only_if_the_method_has_one_implementation()
    {
        var both = new Spy(market.Client, "/Shop.IAdded@.").Both("unknown");
        Assert.Equal("shared 1", await both.Shared());
        await Assert.ThrowsAsync<NotExecutedException>(both.Price);
    }

    [Fact]
    public async Task A_base_can_move_to_another_namespace() =>
        Assert.Equal("wholesale", await new Spy(market.Client, "/Old.IWholesale@.").Both("moved").Price());

    [Fact]
    public async Task Filters_see_the_name_of_the_redeclaration()
    {
        await ((IRetail)market.Grains.Both("filtered")).Price();
        Assert.Equal(
            ["/ActorCluster.Cluster.Tests.Typed.Upcasts.IBoth/Price", "/ActorCluster.Cluster.Tests.Typed.Upcasts.IOutlet/Price"],
            market.Seen.Where(call => call.Identity == "filtered").Select(call => call.Method));
    }

    [Theory]
    [InlineData("Price", "outlet")]
    [InlineData("IOutlet.Price", "outlet")]
    [InlineData("IBoth.Price", "both")]
    [InlineData("iwholesale.price", "wholesale")]
    [InlineData("%2FActorCluster.Cluster.Tests.Typed.Upcasts.IRetail%2FPrice", "retail")]
    [InlineData("%2FActorCluster.Cluster.Tests.Typed.Upcasts.Export.IRetail%2FPrice", "export")]
    public async Task An_HTTP_caller_selects_an_implementation_by_its_interface(string method, string expected)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsync($"{market.Url}/v1/grains/both/http/{method}", null);
        Assert.Equal(JsonSerializer.Serialize(expected), await response.Content.ReadAsStringAsync());
    }

    /// <summary>Notes each call, and can start its name as a caller with another version of the interfaces does.</summary>
    sealed class Spy(IGrainCaller grains, string start = "/") : IGrainCaller
    {
        public List<(string Name, string Bytes)> Calls { get; } = [];

        public Task<TReply> CallAsync<TMessage, TReply>(
            GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
        {
            Calls.Add((method.Name, method.Message.Write(message).ToBase64()));
            return grains.CallAsync(method with { Name = start + method.Name[1..] }, kind, identity, message, ct);
        }
    }

    public sealed class Market : IAsyncLifetime, IIncomingGrainFilter, IOutgoingGrainFilter
    {
        readonly string _address = Ports.TakeAddress();
        readonly TestApplication _application;
        ActorClusterClient? _client;

        public Market()
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Services.AddSingleton(Sales).AddSingleton<IIncomingGrainFilter>(this).AddSingleton<IOutgoingGrainFilter>(this);
            builder.Services.AddGrain<BothGrain>().AddActorCluster(node =>
            {
                (node.Name, node.Listen, node.Seeds, node.Expect, node.Partitions) = ("n1", _address, [_address], 1, 1);
                (node.DataDirectory, node.RequestTimeout) = (ActorClusterOptions.InMemory, TimeSpan.FromSeconds(60));
            });
            builder.Services.AddAuthorization();
            _application = new TestApplication(builder, builder.Build);
            ((WebApplication)_application.Host).MapActorCluster().RequireAuthorization(policy => policy.RequireAssertion(_ => true));
        }

        public Sales Sales { get; } = new();

        public ConcurrentQueue<(string Identity, string Method)> Seen { get; } = new();

        public IGrainCaller Grains => _application.Grains;

        public IGrainCaller Client => _client!;

        public string Url => ((WebApplication)_application.Host).Urls.Single();

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            Seen.Enqueue((call.Identity, call.Method));
            return next();
        }

        public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next)
        {
            Seen.Enqueue((call.Identity, call.Method));
            return next();
        }

        public async Task InitializeAsync()
        {
            await _application.StartAsync();
            await Grains.Both("first").RetailPrices();
            _client = await ActorClusterClient.ConnectAsync([_address]);
        }

        public async Task DisposeAsync()
        {
            if (_client is not null) await _client.DisposeAsync();
            await _application.DisposeAsync();
        }
    }
}
