using ActorCluster.Calls;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Typed;

/// <summary>Bundles the objects used to access a cluster's tables.</summary>
sealed class TableConnection
{
    public TableConnection(TableCaller caller, TimeProvider time)
    {
        (Caller, Admin) = (caller, new TableAdmin(caller, time));
        Directory = new TableDirectory(caller, Admin);
    }

    public TableCaller Caller { get; }

    public TableAdmin Admin { get; }

    public TableDirectory Directory { get; }

    /// <inheritdoc cref="TableClient.TakesDeadlines"/>
    public bool TakesDeadlines { get; init; }

    /// <summary>Runs a request for items, and runs it again if the definition of one of its tables has changed.</summary>
    public ValueTask<T> WithAsync<T>(IReadOnlyCollection<string> tables, Func<ValueTask<T>> request, CancellationToken ct)
    {
        var operation = Directory.WithAsync(tables, request);
        return Caller.Partitions.ThrowsOriginalExceptions ? new(ReportCancellationAsync(operation.AsTask(), ct)) : operation;
    }

    /// <inheritdoc cref="CanceledCalls.ReportCancellationAsync"/>
    public Task<T> ReportCancellationAsync<T>(Task<T> operation, CancellationToken ct) =>
        TakesDeadlines ? operation : Caller.Partitions.ReportCancellationAsync(operation, ct);

    public void Deconstruct(out TableCaller caller, out TableDirectory directory) => (caller, directory) = (Caller, Directory);
}
