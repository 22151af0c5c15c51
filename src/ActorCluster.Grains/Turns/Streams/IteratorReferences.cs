using System.Reflection;
using ActorCluster.Calls;
using ActorCluster.Grains.Storage;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Keeps the references of an iterator valid across its turns. An iterator that has changed something shares its objects with other calls, like a
/// reentrant method. Any other keeps a snapshot when another call changes the data, and fails if it then changes that snapshot.
/// </summary>
sealed class IteratorReferences
{
    /// <summary>Larger variables may refer to any copy. This decides what is shared, so it is the same in tests and in production.</summary>
    static readonly SearchLimit Limit = new(10_000, 2500);

    readonly IteratorCopies _kept = new();
    ObjectClaim? _claim;

    public bool HasWritten { get; private set; }

    public long Bytes => _kept.Copies.Sum(copy => (long)copy.Bytes.Length);

    public void BeginTurn(UnitOfWork work)
    {
        if (_claim?.Own is not { } own || work.HasCopies || !own.Matches(work.Basis)) return;
        if (_claim.IsSoleOwner || own.TryRestore()) work.TryContinueWith(own);
    }

    /// <param name="work">The turn's work, which has been saved.</param>
    /// <param name="hasChanges">Whether the turn has changed something.</param>
    /// <param name="enumerator">The iterator's enumerator, or null if it has ended.</param>
    public void EndTurn(UnitOfWork work, bool hasChanges, object? enumerator)
    {
        Release();
        HasWritten |= hasChanges;
        if (!work.HasCopies && !_kept.Copies.Any()) return;
        using var variables = ReachedObjects.Rent();
        var isComplete = variables.Search(enumerator, Limit, IsVariable, static (value, reached, enters) =>
        {
            if (RuntimeInternals.IsContinuation(value)) reached.MarkIncomplete();
            else if (enters(value)) reached.AddLinksOf(value);
        });
        var current = work.Copies.ToList();
        if (_kept.HasLostChange(current, variables, isComplete, copy => work.IsReadOnly ? !copy.LooksUnchanged() : !copy.IsUnchanged()))
            throw new InvalidOperationException(
                $"An iterator of {work.Grain.GetType().Name} changed an outdated part of State or of a collection, so the change cannot be " +
                "stored. Keep a key or an index across an await or a yield, and read the value again.");

        var referred = _kept.Copies.Intersect(current).ToList();
        if (work.IsReadOnly || referred.Count == 0) return;
        _claim = new ObjectClaim { IsShared = HasWritten };
        _claim.Values.UnionWith(referred.Select(copy => copy.Value));
        work.KeepFor(_claim);
    }

    public void Release()
    {
        _claim?.Release();
        _claim = null;
    }

    /// <summary>The runtime's own objects and services are not searched.</summary>
    static bool IsVariable(object value) =>
        value is not (MemberInfo or IGrainCaller or IServiceProvider or TimeProvider or SynchronizationContext or CallScope)
        && value is not (ReplicatedGrain or GrainIterator or Turn or CollectionOfTurn or CollectionView or ValueCodec)
        && !TypeRules.IsInfrastructure(value.GetType());
}
