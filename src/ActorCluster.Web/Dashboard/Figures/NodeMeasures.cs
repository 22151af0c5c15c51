using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Web.Dashboard.Figures;

/// <summary>Reports this node's statistics to any member that serves a dashboard. It measures nothing while it is not polled.</summary>
/// <param name="groups">Returns the node's replicas.</param>
/// <param name="bytesOf">Returns the approximate size of a group's state on this node.</param>
/// <param name="warnings">Returns the node's warnings.</param>
/// <param name="time">The node's time provider.</param>
sealed class NodeMeasures(Func<Groups> groups, Func<ulong, long> bytesOf, Func<IReadOnlyList<string>> warnings, TimeProvider time)
    : IDisposable
{
    readonly CallMeter _calls = new(time);

    /// <summary>Gets the node's recent events. They are always recorded, because they are small and a new viewer needs the history.</summary>
    public RecentEvents Events { get; } = new(time);

    /// <summary>Gets a value that indicates whether requests are being counted.</summary>
    public bool IsMeasuring => _calls.IsCounting;

    public NodeFigures Tell(GetFigures question)
    {
        var figures = new NodeFigures { Warnings = { warnings() }, Events = { Events.After(question.AfterEvent) } };
        _calls.AddTo(figures);
        foreach (var group in groups().Groups_)
        {
            figures.Replicas.Add(new ReplicaFigures
            {
                Group = group.Id,
                Role = group.Role,
                Term = group.Term,
                Behind = group.Behind,
                AppliedEntries = group.AppliedEntries,
                LogBytes = group.LogBytes,
                StateBytes = (ulong)bytesOf(group.Id),
                Problem = group.Diverged
                    ? "its state differs from the other replicas"
                    : group.Suspicion.Length > 0 ? $"it lost part of its log: {group.Suspicion}" : "",
            });
        }

        return figures;
    }

    public void Dispose() => _calls.Dispose();
}
