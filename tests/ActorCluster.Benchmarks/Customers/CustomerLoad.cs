using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Creates the customers of one system and the loads of the rows, which all use the same grains.</summary>
sealed class CustomerLoad : IDisposable
{
    public const int Callers = 64;

    readonly long[] _acknowledged;
    readonly List<HttpCustomers> _connections = [];
    readonly CustomerCaller[] _callers = new CustomerCaller[Callers];
    readonly GrainCustomers _grains;
    readonly string _system;

    public CustomerLoad(IShapeSystem system, CustomerSettings settings, CancellationToken ct)
    {
        _system = system.Name;
        _acknowledged = [.. Enumerable.Repeat<long>(CustomerData.Purchases, CustomerData.Grains + settings.LongTail)];
        _grains = system.Customers(settings.Style);
        for (var i = 0; i < Callers; i++)
        {
            if (settings.UsesEndpoints) _connections.Add(new HttpCustomers(system.WebEndpoints[i % system.WebEndpoints.Count], ct));
            _callers[i] = new CustomerCaller(_system, settings.UsesEndpoints ? _connections[i] : _grains, _acknowledged);
        }
    }

    public async Task FillAsync(CancellationToken ct)
    {
        await CallLoad.ForEachAsync(CustomerData.Grains, _grains.FillAsync, ct);
        var callers = new ParallelOptions { MaxDegreeOfParallelism = 4 * Callers, CancellationToken = ct };
        await Parallel.ForAsync(CustomerData.Grains, _acknowledged.Length, callers, (customer, _) => new ValueTask(_grains.FillAsync(customer)));
    }

    public CallLoad Of(CustomerRow row, int? rate = null) => new(row.Name, Callers, call => row.Call(_callers[call % Callers])) { Rate = rate };

    /// <summary>Checks that each customer has counted every acknowledged purchase exactly once.</summary>
    /// <remarks>Of the long tail, it reads only the customers that have made a purchase.</remarks>
    public async Task VerifyAsync(Action<string> progress, CancellationToken ct)
    {
        await CallLoad.ForEachAsync(_acknowledged.Length, async customer =>
        {
            if (customer >= CustomerData.Grains && _acknowledged[customer] == CustomerData.Purchases) return;
            var count = await _grains.CountPurchasesAsync(customer);
            if (count != _acknowledged[customer])
                throw new InvalidOperationException($"{_system}: customer {customer} has {count} purchases; expected {_acknowledged[customer]}.");
        }, ct);
        progress($"{_system}: verified {Cells.Number(_acknowledged.Sum(count => count - CustomerData.Purchases))} acknowledged purchases");
    }

    public void Dispose()
    {
        foreach (var connection in _connections) connection.Dispose();
    }
}
