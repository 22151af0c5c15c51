using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Tracks the last step of a restore that a partition has imported, so that a resumed restore does not add a pending message twice. A split copies
/// the step to both halves. These are replicated rules.
/// </summary>
static class RestoreSteps
{
    /// <summary>Returns whether a command must wait for the end of a restore, which could overwrite a part of what the command writes.</summary>
    public static bool Excludes(PartitionCommand command) => command.OpCase
        is PartitionCommand.OpOneofCase.Put
        or PartitionCommand.OpOneofCase.Delete
        or PartitionCommand.OpOneofCase.Add
        or PartitionCommand.OpOneofCase.Extend
        or PartitionCommand.OpOneofCase.Lease
        or PartitionCommand.OpOneofCase.Part;

    public static Failure Unfinished() => Failures.NotExecuted(
        ErrorCode.Restoring, "a backup is being restored; if that was interrupted, run 'actorctl backup restore' again or 'actorctl backup abandon'");

    /// <summary>Returns why a new cluster serves no call. Callers retry while it has yet to look for the archive of a lost one.</summary>
    public static Failure Required(string lostCluster) => lostCluster.Length == 0
        ? Failures.NotExecuted(ErrorCode.NotAMember, "this new cluster has yet to check whether BackupTo holds another cluster's backup")
        : Failures.NotExecuted(
            ErrorCode.Restoring,
            $"this new cluster has found the backup of cluster {lostCluster}; run 'actorctl backup restore' or 'actorctl backup start-empty'");

    public static Failure Superseded() => Failures.NotExecuted(ErrorCode.Conflict, "this restore was abandoned, or another one has replaced it");

    /// <summary>Returns the parts of a range that have not received a step.</summary>
    public static List<HashRange> Remaining(RestoreStep? known, RestoreStep? step, HashRange range)
    {
        if (step is null || known?.Run != step.Run || known.Number < step.Number) return [range];
        if (known.Number > step.Number) return [];
        List<HashRange> remaining = [range];
        foreach (var done in known.Done.Chunk(2)) remaining = [.. remaining.SelectMany(part => Without(part, new HashRange(done[0], done[1])))];
        return remaining;
    }

    /// <summary>Returns the state after a range has received a step.</summary>
    public static RestoreStep? After(RestoreStep? known, RestoreStep? step, HashRange range)
    {
        if (step is null) return known;
        var imported = step.Clone();
        imported.Done.Clear();
        imported.Done.Add([range.First, range.Last]);
        return Unite(known, imported);
    }

    /// <summary>Returns the later of two states, or their union if they are at the same step.</summary>
    public static RestoreStep? Unite(RestoreStep? first, RestoreStep? second)
    {
        if (first is null || second is null) return first ?? second;
        if (first.Run != second.Run) return first.Run > second.Run ? first : second;
        if (first.Number != second.Number) return first.Number > second.Number ? first : second;
        var united = first.Clone();
        foreach (var done in second.Done.Chunk(2))
            if (Remaining(first, second, new HashRange(done[0], done[1])).Count > 0) united.Done.Add(done);
        return united;
    }

    static IEnumerable<HashRange> Without(HashRange range, HashRange done)
    {
        if (range.First < done.First) yield return range with { Last = Math.Min(range.Last, done.First - 1) };
        if (range.Last > done.Last) yield return range with { First = Math.Max(range.First, done.Last + 1) };
    }
}
