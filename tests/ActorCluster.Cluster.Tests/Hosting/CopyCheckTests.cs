using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace ActorCluster.Cluster.Tests.Hosting;

public interface IHoarder : IGrain
{
    Task Fill(int orders);

    /// <summary>Pays an order through the index, and returns how many are stored as paid.</summary>
    Task<int> Pay(int id);

    Task<int> PayInState(int id);
}

/// <summary>A change through an index of the state fails in production, wherever the activation keeps that index.</summary>
public sealed class CopyCheckTests
{
    const int Orders = 200;

    [Theory]
    [InlineData(null)]
    [InlineData(ServiceLifetime.Scoped)]
    [InlineData(ServiceLifetime.Transient)]
    public async Task No_payment_through_the_index_is_acknowledged(ServiceLifetime? helper)
    {
        await using var app = await TestApplication.Of(services => Add(services, helper)).StartAsync();
        var hoarder = app.Grains.Hoarder("a");
        await hoarder.Fill(Orders);

        for (var id = 0; id < Orders; id++)
            Assert.Contains("refers to a part of State", (await Record.ExceptionAsync(() => hoarder.Pay(id)))?.Message);

        Assert.Equal(1, await hoarder.PayInState(Orders - 1));
    }

    [Fact]
    public async Task No_payment_through_a_service_that_the_grain_resolves_in_each_call_is_acknowledged()
    {
        await using var app = await TestApplication.Of(services => services.AddScoped<OrderIndex>().AddGrain<ResolvingGrain>("hoarder")).StartAsync();
        var hoarder = app.Grains.Hoarder("a");
        await hoarder.Fill(Orders);

        Assert.Contains("refers to a part of State", (await Record.ExceptionAsync(() => hoarder.Pay(0)))?.Message);
        Assert.Equal(1, await hoarder.PayInState(Orders - 1));
    }

    [Fact]
    public async Task The_search_can_be_turned_off()
    {
        await using var app = await TestApplication
            .Of(services => Add(services, null), node => node.Grains = node.Grains with { CompleteCopyCheck = false }).StartAsync();
        await app.Grains.Hoarder("a").Fill(Orders);

        Assert.Equal(0, await app.Grains.Hoarder("a").Pay(0));
    }

    static void Add(IServiceCollection services, ServiceLifetime? helper)
    {
        services.AddSingleton<IHostEnvironment>(new HostingEnvironment { EnvironmentName = Environments.Production, ApplicationName = "Hoard" });
        services.Add(new ServiceDescriptor(typeof(OrderIndex), typeof(OrderIndex), helper ?? ServiceLifetime.Singleton));
        if (helper is null) services.AddGrain<OwnIndexGrain>("hoarder");
        else services.AddGrain<InjectedIndexGrain>("hoarder");
    }

    sealed class Order
    {
        public bool IsPaid { get; set; }
    }

    sealed class OrderIndex
    {
        public Dictionary<int, Order> ById { get; set; } = [];
    }

#pragma warning disable // These are mistakes that the compiler may report too.
    abstract class HoarderGrain : Grain<List<Order>>, IHoarder
    {
        protected abstract OrderIndex Index { get; }

        public Task Fill(int orders)
        {
            State.AddRange(Enumerable.Range(0, orders).Select(_ => new Order()));
            DeactivateOnIdle();
            return Task.CompletedTask;
        }

        public Task<int> Pay(int id) => Pay(Index.ById[id]);

        public Task<int> PayInState(int id) => Pay(State[id]);

        protected override Task OnActivateAsync(CancellationToken ct) => Task.FromResult(Index.ById = State.Index().ToDictionary());

        Task<int> Pay(Order order)
        {
            order.IsPaid = true;
            return Task.FromResult(State.Count(stored => stored.IsPaid));
        }
    }
#pragma warning restore

    sealed class OwnIndexGrain : HoarderGrain
    {
        protected override OrderIndex Index { get; } = new();
    }

    sealed class ResolvingGrain(IServiceProvider services) : HoarderGrain
    {
        protected override OrderIndex Index => services.GetRequiredService<OrderIndex>();
    }

    sealed class InjectedIndexGrain(OrderIndex index) : HoarderGrain
    {
        protected override OrderIndex Index => index;
    }
}
