using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Indexes;

/// <summary>Opens indexes for queries, and computes missing values on a node that has the code for them. This class is thread-safe.</summary>
sealed class IndexService(NodeContext node, GrainKinds kinds, KindHosts hosts)
{
    volatile Tuple<BuildCatalog, IndexCatalog>? _catalog;

    /// <summary>Gets the indexes that the nodes declare.</summary>
    public IndexCatalog Catalog => hosts.Catalog is var builds && _catalog is { } known && known.Item1 == builds
        ? known.Item2
        : (_catalog = new(builds, IndexCatalog.Of(builds))).Item2;

    public void Serve(LinkHandlers handlers) => handlers.Answer(LinkMessage.ContentOneofCase.ComputeIndexValues, async (_, message) =>
        await ComputeHereAsync(message.ComputeIndexValues, node.Deadlines.After(node.Options.RequestTimeout)));

    /// <summary>Returns the indexes of a kind that a query may use. The ready ones come first, and among those the newest that runs.</summary>
    public IReadOnlyList<GrainIndexDefinition> DefinitionsOf(IRowReader rows, string kind) =>
    [
        .. Catalog.All
            .Concat(IndexRows.ReadIndexes(rows).Where(index => index.Phase != GrainIndexPhase.Dropping).Select(index => index.Definition))
            .Where(index => index.Kind == kind)
            .DistinctBy(index => index.Id)
            .OrderByDescending(index => IndexRows.ReadIndex(rows, index).Phase == GrainIndexPhase.Ready)
            .ThenBy(Catalog.IsOnlyRemembered)
            .ThenByDescending(index => (index.StateVersion, index.Revision))
            .ThenBy(index => index.Name, StringComparer.Ordinal),
    ];

    /// <summary>Returns the progress of a kind's indexes. This scans the kind's grains for each index that is being built or dropped.</summary>
    public IReadOnlyList<GrainIndexStatus> StatusOf(IRowReader rows, HashRange range, string kind) =>
    [
        .. IndexRows.ReadIndexes(rows)
            .UnionBy(Catalog.All.Select(index => new StoredGrainIndex { Definition = index }), index => index.Definition.Id)
            .Where(index => index.Definition.Kind == kind)
            .OrderBy(index => index.Definition.Name, StringComparer.Ordinal)
            .Select(index => IndexProgress.Of(rows, range, index)),
    ];

    /// <summary>Returns a reader that is exact for the given rows, or the reason why there is none. A few missing values are computed now.</summary>
    public async ValueTask<(IndexReader? Reader, Failure? Failure)> OpenAsync(
        IRowReader rows, HashRange range, GrainIndexDefinition index, CancellationToken ct)
    {
        var stored = IndexRows.ReadIndex(rows, index);
        if (IndexStep.ToComplete(rows, range, stored) is not { } steps)
        {
            var reason = stored.Phase == GrainIndexPhase.Ready ? "is catching up with grains that were written without it" : "is still being built";
            return (null, Failures.NotExecuted(ErrorCode.Conflict, $"{NameOf(index)} {reason}; retry later"));
        }

        var computed = new List<GrainIndexValue>();
        foreach (var step in steps)
        {
            var (values, failure) = await ComputeAsync(step.Missing, ct);
            if (failure is not null) return (null, failure);
            if (ErrorIn(index, values) is { } error) return (null, Failures.NotExecuted(ErrorCode.Conflict, error));
            computed.AddRange(values);
        }

        return (new IndexReader(rows, range, index.Id, computed), null);
    }

    /// <summary>Computes values on this node if it declares the index, and otherwise on a node that does.</summary>
    public async ValueTask<(IReadOnlyList<GrainIndexValue> Values, Failure? Failure)> ComputeAsync(ComputeIndexValues request, CancellationToken ct)
    {
        if (request.Grains.Count == 0) return ([], null);
        var reply = await ComputeHereAsync(request, ct);
        foreach (var address in kinds.Declares(request.Kind, request.Id) ? [] : Catalog.AddressesFor(request.Id))
        {
            var message = new LinkMessage { ComputeIndexValues = request };
            var (_, response, _) = await node.Links.AskAsync(address, message, node.Options.ActivationTimeout, ct);
            if (response?.ComputedIndexValues is { } remote) return (remote.Values, null);
            if (response?.Failure?.Code == ErrorCode.Overloaded) reply = response;
        }

        return (reply.ComputedIndexValues?.Values ?? [], reply.Failure);
    }

    /// <summary>Describes the first grain whose value could not be computed, or returns null if there is none.</summary>
    public static string? ErrorIn(GrainIndexDefinition index, IEnumerable<GrainIndexValue> values) =>
        values.FirstOrDefault(value => value.Error.Length > 0) is { } failed
            ? $"{NameOf(index)} lacks grain '{Printable.Of(failed.Identity)}': {Printable.Of(failed.Error)}; repair or delete that grain"
            : null;

    public static string NameOf(GrainIndexDefinition index) => $"the index '{index.Name}' of kind '{index.Kind}'";

    async ValueTask<LinkMessage> ComputeHereAsync(ComputeIndexValues request, CancellationToken ct)
    {
        if (!kinds.Declares(request.Kind, request.Id))
            return Fail(ErrorCode.NotAMember, $"an index of kind '{request.Kind}' lacks values, and no node that declares it is available");
        var done = new TaskCompletionSource<LinkMessage>();
        using var timeout = ct.UnsafeRegister(
            _ => done.TrySetResult(Fail(ErrorCode.DeadlineExceeded, $"the index values of kind '{request.Kind}' were not computed in time")), null);
        node.Scheduler.Schedule(() =>
        {
            if (!done.Task.IsCompleted) done.TrySetResult(Compute(request));
        });
        return await done.Task;

        static LinkMessage Fail(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
    }

    LinkMessage Compute(ComputeIndexValues request)
    {
        try
        {
            return new LinkMessage { ComputedIndexValues = kinds.Compute(request) };
        }
        catch (Exception e) when (MemoryShortage.Caused(e))
        {
            // The failure can become a warning, which is readable without a token, so only the log names the grain.
            if (e is StateMemoryException state) node.FaultLog.Threw(request.Kind, state.Identity, "its indexing", e);
            return new LinkMessage { Failure = MemoryShortage.FailureOf($"compute the index values of kind '{request.Kind}'") };
        }
    }
}
