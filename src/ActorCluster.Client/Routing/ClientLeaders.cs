using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Client.Routing;

/// <summary>
/// A client's cache of the partition leaders. It queries any node at the start and whenever the partition map has changed, and otherwise learns
/// leaders from responses. This class is thread-safe.
/// </summary>
sealed class ClientLeaders : ILeaders
{
    static readonly Task Never = new TaskCompletionSource().Task;

    readonly NodeLinks _links;
    readonly MemberDirectory _nodes;
    readonly TimeSpan _attemptTimeout;
    readonly TimeProvider _time;
    readonly SemaphoreSlim _one = new(1, 1);
    readonly ConcurrentDictionary<uint, string> _leaders = new();
    volatile PartitionTable? _table;
    ulong _newest;

    public ClientLeaders(NodeLinks links, MemberDirectory nodes, TimeSpan attemptTimeout, TimeProvider time)
    {
        (_links, _nodes, _attemptTimeout, _time) = (links, nodes, attemptTimeout, time);
        links.Changed += change =>
        {
            if (!change.IsUp) Forget(change.Address);
        };
    }

    /// <inheritdoc cref="ActorClusterClientOptions.ConnectsDuringUpgrade"/>
    public bool ConnectsDuringUpgrade { get; init; }

    /// <summary>Gets the kinds of the classes that serve the kinds of interfaces, as of the last map that was read.</summary>
    public IReadOnlyDictionary<string, string> KindAliases { get; private set; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The partition table, or null if a node has reported a newer one.</summary>
    PartitionTable? Current => _table is { } table && table.Version >= Volatile.Read(ref _newest) ? table : null;

    public ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct) =>
        Current is { } table ? new((table.Find(key), null)) : RefreshAndFindAsync(key, ct);

    async ValueTask<(uint Partition, Failure? Failure)> RefreshAndFindAsync(string key, CancellationToken ct)
    {
        var (table, failure) = await TableAsync(ct);
        return (table?.Find(key) ?? 0, failure);
    }

    public async ValueTask<(IReadOnlyList<PartitionRange> Partitions, Failure? Failure)> AllAsync(CancellationToken ct)
    {
        var (table, failure) = await TableAsync(ct);
        return (table?.RangesWith(this) ?? [], failure);
    }

    async ValueTask<(PartitionTable? Table, Failure? Failure)> TableAsync(CancellationToken ct)
    {
        if (Current is { } table) return (table, null);
        var troubles = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
        try
        {
            return (await ReadAsync(troubles, ct), null);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (null, Failures.NotExecuted(ErrorCode.DeadlineExceeded, Describe(troubles)));
        }
        catch (ClusterRequestException e)
        {
            return (null, Failures.NotExecuted(e.Code, e.Message));
        }
    }

    /// <summary>Checks that a node is reachable before the first request.</summary>
    /// <exception cref="NotExecutedException">No node responded in time. The message gives the result for each node.</exception>
    public async Task ConnectAsync(CancellationToken ct)
    {
        if ((await FindAsync("", ct)).Failure is { } failure && !IsAcceptedGate(failure))
            throw new NotExecutedException(failure.Code, failure.Message);
    }

    /// <summary>
    /// Returns the partition that held an identity in the initial map, which is the same in every map version. Call this after
    /// <see cref="ConnectAsync"/>.
    /// </summary>
    public uint RootOf(string identity) => _table!.RootOf(identity);

    public string? Whom(uint partition, bool isRead, int attempt)
    {
        if (_leaders.TryGetValue(partition, out var leader)) return leader;
        var nodes = _nodes.Candidates;
        return nodes.IsEmpty ? null : nodes[attempt % nodes.Count];
    }

    public void Refused(uint partition, string address, Failure failure)
    {
        if (failure.LeaderAddress.Length > 0) _leaders[partition] = failure.LeaderAddress;
        else _leaders.TryRemove(KeyValuePair.Create(partition, address));
        if (failure.MapVersion > Volatile.Read(ref _newest)) Volatile.Write(ref _newest, failure.MapVersion);
    }

    public Task HearAsync(uint partition) => Never;

    /// <summary>Reads the partition map from any node that has one. Concurrent callers share the result.</summary>
    async Task<PartitionTable> ReadAsync(ConcurrentDictionary<string, string> troubles, CancellationToken ct)
    {
        await _one.WaitAsync(ct);
        try
        {
            if (Current is { } known) return known;
            while (true)
            {
                foreach (var address in _nodes.Candidates)
                    if (await AskAsync(address, troubles, ct) is { } table) return table;
                await _nodes.LookAgainAsync().WaitAsync(ct);
                await Task.Delay(TimeSpan.FromMilliseconds(50), _time, ct);
            }
        }
        finally
        {
            _one.Release();
        }
    }

    /// <exception cref="ClusterRequestException">The node rejected this client, and the other nodes would too.</exception>
    async Task<PartitionTable?> AskAsync(string address, ConcurrentDictionary<string, string> troubles, CancellationToken ct)
    {
        var (_, answer, why) = await _links.AskAsync(address, new LinkMessage { GetRoutes = new() }, _attemptTimeout, ct);
        if (answer?.Failure is { Code: ErrorCode.UnknownCaller or ErrorCode.Refused or ErrorCode.TooManyRequests } refused)
            throw ClusterRequestException.From(refused);
        if (answer?.Failure is { } gate && IsAcceptedGate(gate)) throw ClusterRequestException.From(gate);
        if (answer?.Routes is not { MapVersion: > 0 } routes || routes.MapVersion < Volatile.Read(ref _newest))
        {
            troubles[address] = answer is null ? why : answer.Failure?.Message ?? "it has not joined a cluster yet";
            _nodes.Failed(address);
            return null;
        }

        _nodes.Answered(address);
        _nodes.Learn(routes.Nodes);
        KindAliases = routes.KindAliases;
        foreach (var route in routes.Partitions)
            if (route.Leader.Length > 0) _leaders[route.Partition] = route.Leader;
        Volatile.Write(ref _newest, routes.MapVersion);
        return _table = new PartitionTable(routes);
    }

    /// <summary>A node that waits for the upgrade of other members rejects a request for the map with this code.</summary>
    bool IsAcceptedGate(Failure failure) => ConnectsDuringUpgrade && failure.Code == ErrorCode.Conflict;

    /// <summary>Forgets a disconnected node as a leader, because its partitions have another leader by now or will soon.</summary>
    void Forget(string address)
    {
        foreach (var leader in _leaders.Where(l => l.Value == address)) _leaders.TryRemove(leader);
    }

    string Describe(ConcurrentDictionary<string, string> troubles)
    {
        var text = new StringBuilder("no node returned the partition map:");
        foreach (var address in _nodes.Candidates)
            text.Append(' ').Append(address).Append(": ").Append(troubles.GetValueOrDefault(address, "not tried yet")).Append(';');
        if (_nodes.Problem is { } problem) text.Append(' ').Append(problem);
        return text.ToString().TrimEnd(';');
    }
}
