using System.Net;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>A cluster that hosts the benchmark's grains, and a client of it. Each call creates its grain reference, as applications do.</summary>
interface IShapeSystem : IAsyncDisposable
{
    string Name { get; }

    /// <summary>Gets the names and IDs of the server processes, for attaching a profiler.</summary>
    string Processes { get; }

    /// <summary>Gets the addresses of the <see cref="CustomerEndpoints"/>, which listen only if the settings enable them.</summary>
    IReadOnlyList<IPEndPoint> WebEndpoints { get; }

    Task StartAsync(CancellationToken ct);

    /// <summary>Returns the total usage of all server processes so far.</summary>
    Task<Usage> UsageAsync(CancellationToken ct);

    Task<long> AddAsync(string identity, long amount);

    Task<long> GetAsync(string identity);

    /// <summary>Adds to a counter that exists only in memory. Orleans has no quorum check to skip.</summary>
    Task<long> AddInMemoryAsync(string identity, long amount, bool skipsQuorumCheck);

    /// <summary>Returns the operations of the catalog grains that a row uses.</summary>
    CatalogCalls Catalog(Shape shape);

    /// <summary>Returns the operations of the customer grains, through the system's client.</summary>
    GrainCustomers Customers(StateStyle style);
}

/// <summary>The methods of <see cref="ICatalog"/>, each with the grain's identity as its first argument.</summary>
sealed record CatalogCalls(
    Func<string, int, int, Task> Fill,
    Func<string, string, Task<int>> Restock,
    Func<string, string, Task<Product>> Find,
    Func<string, int, int, Task<long>> Stock);
