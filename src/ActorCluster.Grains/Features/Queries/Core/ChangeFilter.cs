using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Storage;
using ActorCluster.Indexes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>
/// The conditions of a query on when and by whom a grain was changed. They need neither an index nor the kind's code. A condition on the writer
/// considers each recorded writer's last change. Without one, only the grain's last change counts.
/// </summary>
sealed class ChangeFilter
{
    readonly List<Predicate<GrainChange>> _tests = [];
    bool _namesWriter;

    /// <summary>Removes these conditions from a query, and returns null if it has none.</summary>
    /// <exception cref="FormatException">A condition is invalid.</exception>
    public static ChangeFilter? TakeFrom(GrainQuerySpec query)
    {
        ChangeFilter? filter = null;
        foreach (var condition in query.Conditions.Where(condition => condition.Path.StartsWith('$')).ToList())
        {
            (filter ??= new()).Add(condition);
            query.Conditions.Remove(condition);
        }

        return filter;
    }

    public bool Matches(RecentChanges recorded)
    {
        var changes = recorded.ToList().DefaultIfEmpty(new() { By = ChangeNames.Unknown });
        return changes.Take(_namesWriter ? ChangeNames.MaxWriters : 1).Any(change => _tests.TrueForAll(test => test(change)));
    }

    void Add(StateCondition condition)
    {
        var isWriter = StatePath.AreSame(condition.Path, ChangeNames.By);
        if (!isWriter && !StatePath.AreSame(condition.Path, ChangeNames.At))
            throw new FormatException($"'{Printable.Of(condition.Path)}' is unknown; expected {ChangeNames.At}, {ChangeNames.By} or a property");
        var column = new GrainIndexColumn { Path = condition.Path, Type = isWriter ? GrainIndexType.Text : GrainIndexType.Time };
        var range = ValueRange.Of(condition, column);
        var excludes = ValueRange.IsExclusion(condition);
        _tests.Add(change => range.Contains(IndexEncoding.Encode(column.Type, isWriter ? change.By : TimeOf(change))) != excludes);
        _namesWriter |= isWriter;
    }

    static DateTimeOffset? TimeOf(GrainChange change) => change.AtMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds((long)change.AtMs);
}
