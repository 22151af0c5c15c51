using System.Collections.Concurrent;
using System.Net.Http.Json;
using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Typed.Money;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Proto.Cluster;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>Calls the typed grains of one application in every supported way.</summary>
public sealed partial class TypedGrainTests(TypedGrainTests.Bank bank) : IClassFixture<TypedGrainTests.Bank>
{
    [Fact]
    public async Task The_same_reference_calls_from_a_service_a_node_and_a_client()
    {
        Assert.Equal(500, (await bank.Grains.Account("ada").DepositAsync(new Amount { Cents = 500 })).Cents);
        Assert.Equal(380, (await bank.Node.Grains.Account("ada").WithdrawAsync(new Amount { Cents = 120 })).Cents);
        await using var client = await ActorClusterClient.ConnectAsync([bank.Address]);
        Assert.Equal(3, (await client.Account("ada").BalanceAsync()).Euros);
        await client.Grains.Account("ada").AddOwnerAsync(new Owner { Name = "Ada" });
        await client.Grains.Account("ada").DisownAsync();
    }

    [Fact]
    public async Task A_call_with_an_idempotency_key_runs_once_whichever_caller_retries_it()
    {
        await using var client = await ActorClusterClient.ConnectAsync([bank.Address]);
        foreach (var caller in new IGrainCaller[] { bank.Grains, bank.Node.Grains, client })
            Assert.Equal(500, (await caller.Once("salary").Account("una").DepositAsync(new Amount { Cents = 500 })).Cents);
        Assert.Equal(500, (await client.Once("salary").Account("ulf").DepositAsync(new Amount { Cents = 500 })).Cents);
        var other = await Assert.ThrowsAsync<NotExecutedException>(() => client.Once("salary").Account("una").DepositAsync(new Amount { Cents = 1 }));
        Assert.Equal(ErrorCode.Conflict, other.Error);
        var wrong = await Assert.ThrowsAsync<NotExecutedException>(
            () => client.Once("no\nname").Account("una").DepositAsync(new Amount { Cents = 1 }));
        Assert.Equal(ErrorCode.InvalidArgument, wrong.Error);
        Assert.Equal(5, (await bank.Grains.Account("una").BalanceAsync()).Euros);
    }

    [Fact]
    public async Task A_grain_calls_another_one_by_the_same_reference()
    {
        await bank.Grains.Account("tom").DepositAsync(new Amount { Cents = 900 });
        Assert.Equal(200, (await bank.Grains.Account("tom").PayAsync(new Payment { To = "tim", Cents = 200 })).Cents);
        Assert.Equal(7, (await bank.Grains.Account("tom").BalanceAsync()).Euros);
    }

    [Fact]
    public async Task A_caller_learns_why_a_nested_call_failed()
    {
        await using var client = await ActorClusterClient.ConnectAsync([bank.Address]);
        foreach (var caller in new IGrainCaller[] { bank.Grains, client })
        {
            var ofCall = await Assert.ThrowsAnyAsync<RequestFailedException>(() => caller.Account("uma").PayAsync(new Payment { To = "" }));
            var ofCode = await Assert.ThrowsAnyAsync<RequestFailedException>(() => caller.Account("uma").WithdrawAsync(new Amount { Cents = 1 }));

            Assert.Equal((ErrorCode.GrainFailed, ErrorCode.InvalidArgument, false), (ofCall.Error, ofCall.Cause, ofCall.IsTransient));
            Assert.Equal((ErrorCode.GrainFailed, ErrorCode.None, false), (ofCode.Error, ofCode.Cause, ofCode.IsTransient));
        }
    }

    [Fact]
    public async Task An_interface_and_records_do_without_proto_files()
    {
        await using var client = await ActorClusterClient.ConnectAsync([bank.Address]);
        IWallet wallet = client.Wallet("ada");
        Assert.Null(await wallet.Find("SEK"));
        Assert.Equal(new Coins("SEK", 3), await wallet.Put(new Coins("SEK", 3)));
        await wallet.Swap("SEK", 2);
        Assert.Equal(new Coins("SEK", 1), await bank.Grains.Wallet("ada").Find("SEK"));
        Assert.Equal(new Coins("EUR", 2), await wallet.Find("EUR"));
        await wallet.Empty();
        Assert.Null(await wallet.Find("EUR"));
    }

    [Fact]
    public async Task An_endpoint_of_ASP_NET_Core_calls_a_grain()
    {
        using var http = new HttpClient { BaseAddress = new Uri(bank.Url) };
        using var reply = await http.PostAsJsonAsync("/wallets/kim", new Coins("KRW", 5));
        Assert.Equal(new Coins("KRW", 5), await reply.Content.ReadFromJsonAsync<Coins>());
    }

    [Fact]
    public async Task Plain_virtual_actors_get_what_they_need_too()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var reply = await bank.Node.Cluster.RequestAsync<StringValue>("x", "greeter", new StringValue { Value = "Ada" }, patience.Token);
        Assert.Equal("Hello Ada", reply.Value);
    }

    [Theory]
    [InlineData("Shop:Seeds")]
    [InlineData("ConnectionStrings:shop")]
    public async Task An_application_that_hosts_nothing_calls_by_the_same_references(string place)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>(StringComparer.Ordinal) { [place] = bank.Address, ["Shop:RequestTimeout"] = "30s" });
        if (builder.Configuration.GetConnectionString("shop") is { } text) builder.Services.AddActorClusterClient(text);
        else builder.Services.AddActorClusterClient(builder.Configuration.GetSection("Shop"));
        using var host = builder.Build();
        await host.StartAsync();
        Assert.Equal(new Coins("NOK", 1), await host.Services.GetRequiredService<IGrainCaller>().Wallet(place).Put(new Coins("NOK", 1)));
        Assert.NotNull(await host.Services.GetRequiredService<ActorClusterClient>().Wallet(place).Find("NOK"));
        await host.StopAsync();
    }

    [Fact]
    public async Task What_a_method_throws_reaches_the_caller_and_changes_nothing()
    {
        await bank.Grains.Account("bob").DepositAsync(new Amount { Cents = 100 });
        var refused = await Assert.ThrowsAsync<Grains.Actors.GrainCallException>(
            () => bank.Grains.Account("bob").WithdrawAsync(new Amount { Cents = 101 }));
        Assert.Contains("no credit", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await bank.Grains.Account("bob").BalanceAsync()).Euros);
    }

    [Fact]
    public async Task Filters_come_from_the_container()
    {
        var refused = await Assert.ThrowsAsync<Grains.Actors.GrainCallException>(() => bank.Grains.Wallet("liz").Put(new Coins("ROCK", 1)));
        Assert.Equal((ErrorCode.Refused, "ROCK is no currency, caller"), (refused.Failure.Code, refused.Message));
    }

    sealed class CurrencyFilter : IIncomingGrainFilter, IOutgoingGrainFilter
    {
        public bool Covers(string kind) => kind == "wallet";

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
            call.Message is Coins { Currency: "ROCK" } ? throw new GrainRefusedException($"ROCK is no currency, {call.Headers["who"]}") : next();

        public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next)
        {
            call.Headers["who"] = "caller";
            return next();
        }
    }

    [Fact]
    public async Task A_grain_logs_under_its_name()
    {
        await bank.Grains.Account("eve").BalanceAsync();
        Assert.Contains("account/eve: Somebody looks", bank.Logged);
    }

    [Fact]
    public void An_unimplemented_method_is_reported_when_the_kind_is_registered()
    {
        var error = Assert.Throws<InvalidOperationException>(() => new GrainKinds().Add<HalfAnAccount>("account"));
        Assert.Equal("HalfAnAccount does not override Deposit or DepositAsync, nor Balance or BalanceAsync", error.Message);
        Assert.Contains(
            "both Balance and BalanceAsync",
            Assert.Throws<InvalidOperationException>(() => new GrainKinds().Add<TwoFormsAtOnce>("account")).Message,
            StringComparison.Ordinal);
    }

    class HalfAnAccount : AccountBase<AccountState>
    {
        protected override Amount Withdraw(Amount message) => message;

        protected override Amount Pay(Payment message) => new();

        protected override void AddOwner(Owner message) => State.Owners.Add(message.Name);

        protected override void Disown() => State.Owners.Clear();
    }

    sealed class TwoFormsAtOnce : HalfAnAccount
    {
        protected override Amount Deposit(Amount message) => message;

        protected override Amount.Types.Rounded Balance() => new();

        protected override Task<Amount.Types.Rounded> BalanceAsync(CancellationToken ct) => Task.FromResult(new Amount.Types.Rounded());
    }

    /// <summary>
    /// An ASP.NET Core application with a node, which takes its settings from configuration and creates its grains through dependency injection.
    /// </summary>
    public sealed class Bank : IAsyncLifetime, ILoggerProvider, ISupportExternalScope
    {
        readonly WebApplication _host;
        IExternalScopeProvider _scopes = null!;

        public Bank()
        {
            Address = Ports.TakeAddress();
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
                ["ActorCluster:RequestTimeout"] = "00:00:20",
            });
            builder.Logging.ClearProviders().AddProvider(this);
            builder.Services.AddSingleton<Vault.Count>().AddScoped(services => Vault.Open(services.GetRequiredService<Vault.Count>()));
            builder.Services.AddSingleton<IIncomingGrainFilter, CurrencyFilter>().AddSingleton<IOutgoingGrainFilter, CurrencyFilter>();
            builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrain<AccountGrain>().AddGrain<WalletGrain>()
                .AddGrain<GreeterActor>();
            builder.Services.AddAuthorization();
            _host = builder.Build();
            _host.MapGroup("/cluster").MapActorCluster().RequireAuthorization(policy => policy.RequireAssertion(_ => true));
            _host.MapPost("/wallets/{owner}", (string owner, Coins coins, IGrainCaller grains) => grains.Wallet(owner).Put(coins));
        }

        public string Url => _host.Urls.Single();

        public string Address { get; }

        public ClusterNode Node => _host.Services.GetRequiredService<ClusterNode>();

        public IGrainCaller Grains => _host.Services.GetRequiredService<IGrainCaller>();

        public ConcurrentQueue<string> Logged { get; } = new();

        public async Task InitializeAsync()
        {
            await _host.StartAsync();
            await Grains.Account("first").BalanceAsync(); // waits until the node has joined
        }

        public async Task DisposeAsync()
        {
            await _host.StopAsync();
            Assert.Equal(0, _host.Services.GetRequiredService<Vault.Count>().Open);
            await _host.DisposeAsync();
        }

        public ILogger CreateLogger(string categoryName) => new Log(this);

        public void SetScopeProvider(IExternalScopeProvider scopeProvider) => _scopes = scopeProvider;

        public void Dispose()
        {
        }

        sealed class Log(Bank bank) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => true;

            void ILogger.Log<TState>(
                LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
            {
                var scope = "";
                bank._scopes.ForEachScope((value, _) => scope += value, (object?)null);
                bank.Logged.Enqueue($"{scope}: {formatter(state, exception)}");
            }
        }
    }
}
