using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>The health warning for code that uses a grain outside its turns. This class is thread-safe.</summary>
sealed class RecentMisuse(TimeProvider time)
{
    static readonly TimeSpan WarnsFor = TimeSpan.FromMinutes(5);

    volatile Use? _last;

    public NodeCondition Condition => new("grain_misuse", _ => _last is { } last && time.GetElapsedTime(last.At) < WarnsFor
        ? $"code has used {last.Member} of {last.Kind}/{Printable.Of(last.Identity)} outside of a turn, where changes are lost. "
            + "The log says where"
        : null);

    public void Note(string kind, string identity, string member) => _last = new(kind, identity, member, time.GetTimestamp());

    sealed record Use(string Kind, string Identity, string Member, long At);
}
