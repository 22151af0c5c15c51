using System.Net;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Benchmarks.VirtualActors;
using ActorCluster.Benchmarks.VirtualActors.Orleans;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Three Orleans silos with PostgreSQL, and the Orleans client.</summary>
sealed class OrleansShapes(string directory, CustomerSettings? customers) : IShapeSystem
{
    readonly OrleansGrains _system = new(directory, customers);

    public string Name => Comparison.Peer;

    public IReadOnlyList<IPEndPoint> WebEndpoints => _system.WebEndpoints;

    public string Processes => ServerProcess.Describe(_system.Servers);

    public Orleans.IGrainFactory Grains => _system.Grains;

    public Task StartAsync(CancellationToken ct) => _system.StartAsync(ct);

    public Task<Usage> UsageAsync(CancellationToken ct) => _system.UsageAsync(ct);

    public Task<long> AddAsync(string identity, long amount) => _system.Grains.GetGrain<ICounter>(identity).Add(amount);

    public Task<long> GetAsync(string identity) => _system.Grains.GetGrain<ICounter>(identity).Get();

    public Task<long> AddInMemoryAsync(string identity, long amount, bool skipsQuorumCheck) =>
        _system.Grains.GetGrain<IOrleansVisits>(identity).Add(amount);

    public CatalogCalls Catalog(Shape shape) => new(
        (identity, first, count) => Reference(identity).Fill(first, count),
        (identity, sku) => Reference(identity).Restock(sku),
        (identity, sku) => Reference(identity).Find(sku),
        (identity, first, count) => Reference(identity).Stock(first, count));

    public GrainCustomers Customers(StateStyle style) => new OrleansCustomers(_system.Grains, style);

    public ValueTask DisposeAsync() => _system.DisposeAsync();

    IOrleansCatalog Reference(string identity) => _system.Grains.GetGrain<IOrleansCatalog>(identity);
}
