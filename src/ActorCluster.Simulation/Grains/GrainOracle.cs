using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Simulation.Groups;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Simulation.Grains;

/// <summary>Checks the grain guarantees against each entry of each partition, when the entry is first applied on any replica.</summary>
/// <param name="coverage">Counts the observed events.</param>
/// <param name="rootOf">
/// Returns the partition of the initial map from which a group was split. All groups with the same root share their sessions.
/// </param>
/// <param name="committed">Is called for each committed turn.</param>
sealed class GrainOracle(Coverage coverage, Func<GroupId, uint> rootOf, Action<GrainCommand> committed)
{
    readonly Dictionary<GroupId, ulong> _seen = [];
    readonly Dictionary<(string Kind, string Identity), Epoch> _writers = [];
    readonly Dictionary<(uint Root, ulong Session, ulong Sequence), ulong> _effects = [];
    readonly Dictionary<(uint Root, ulong Session, ulong Sequence), ulong> _keysUsedMs = [];
    readonly Dictionary<(string Kind, string Identity, string Name, ulong DueMs), ulong> _ticks = [];

    public DeliveryOracle Deliveries { get; } = new(coverage);

    public TransactionOracle Transactions { get; } = new(coverage);

    /// <returns>Whether the entry was applied for the first time.</returns>
    public bool Applied(GroupId group, Entry entry, object? result, PartitionStateMachine state)
    {
        if (entry.Index <= _seen.GetValueOrDefault(group)) return false;
        _seen[group] = entry.Index;
        if (entry.Kind != EntryKind.Command || result is not CommandReply reply) return true;
        var command = PartitionCommand.Parser.ParseFrom(entry.Payload);
        if (reply.Failure is not null && command.Calls.Count > 0) coverage.Count("batch rejected");
        if (reply.Failure is not null) return true;
        if (command.Split is { DividesReplies: true, ClosesShards: true }) coverage.Count("split divided its replies");
        if (command.Part?.Part != GrainStatePart.PartName) return true;
        var turn = GrainCommand.Parser.ParseFrom(command.Part.Payload);
        if (turn.Expiry is not null) coverage.Count("grain expired", reply.Number);
        // A retry gets the reply of the entry that took effect.
        if (reply.Version != entry.Index) return true;
        // A reentrant call takes effect with its first record.
        var begun = command.Calls.Where(call => call is { HasPartReply: true, Record: not CallRecord.Final, Session.IdempotencyKey: "" });
        if (command.Calls.Any(call => call.Record == CallRecord.Final)) coverage.Count("reentrant call committed in several entries");
        SessionRef[] sessions = command.Session is { } own ? [own] : [.. begun.Select(call => call.Session)];
        if (Transactions.Applied(turn) is { } locked) Applied(group, entry, command, locked, [], reply, state);
        if (turn.Transaction is not { } transaction) return Applied(group, entry, command, turn, sessions, reply, state);
        foreach (var written in Transactions.Applied(transaction, reply)) Applied(group, entry, command, written, [], reply, state);
        foreach (var session in sessions)
        {
            Deliveries.TookEffect(group, command.Place, session);
            Once(group, _effects, (rootOf(group), session.SessionId, session.Sequence), entry.Index, "a transaction");
        }

        return true;
    }

    bool Applied(
        GroupId group, Entry entry, PartitionCommand command, GrainCommand turn, SessionRef[] sessions,
        CommandReply reply, PartitionStateMachine state)
    {
        Deliveries.Applied(group, turn, sessions, reply, state);
        if (turn.Progress is not null || turn.DeadLetter is not null) return true;

        // No activation writes these commands, so they have no epoch.
        if (turn.Repair is not null) coverage.Count("repair committed");
        else if (!turn.Imported.IsEmpty) coverage.Count("import committed");
        else
        {
            coverage.Count("turn committed");
            if (entry.Index > state.AppliedIndex + state.Place.Numbering.VersionOffset) coverage.Count("turn shared its entry");
            committed(turn);
            OneWriter(group, turn);
        }

        if (command.Calls.Count > 1) coverage.Count("batch committed");
        if (command.Calls.Any(call => !call.HasPartReply)) coverage.Count("batch with a failed or unchanged turn committed");
        foreach (var session in sessions)
        {
            var call = (rootOf(group), session.SessionId, session.Sequence);
            if (session.IdempotencyKey.Length > 0)
            {
                // A key that has expired names a new call.
                if (_keysUsedMs.TryGetValue(call, out var usedMs) && state.TimeMs >= usedMs + IdempotencyTable.KeptMs) _effects.Remove(call);
                _keysUsedMs[call] = state.TimeMs;
            }

            Once(group, _effects, call, entry.Index, $"{turn.Kind}/{turn.Identity}: call {session.SessionId}/{session.Sequence}");
        }

        if (turn.Effects is not { } effects) return true;
        coverage.Count("message sent", effects.Messages.Count);
        if (effects.Tick is { } tick)
            Once(
                group,
                _ticks,
                (turn.Kind, turn.Identity, tick.Name, tick.DueMs),
                entry.Index,
                $"{turn.Kind}/{turn.Identity}: reminder '{tick.Name}' of {tick.DueMs}");
        return true;
    }

    void OneWriter(GroupId group, GrainCommand turn)
    {
        var (grain, epoch) = ((turn.Kind, turn.Identity), Epoch.From(turn.Epoch));
        var before = _writers.GetValueOrDefault(grain);
        ClusterOracle.Check(epoch >= before, group, $"{turn.Kind}/{turn.Identity}: activation {epoch} commits after {before}");
        if (epoch > before && before > Epoch.None) coverage.Count("grain written by its next activation");
        _writers[grain] = epoch;
    }

    static void Once<TKey>(GroupId group, Dictionary<TKey, ulong> effects, TKey key, ulong index, string what) where TKey : notnull =>
        ClusterOracle.Check(effects.TryAdd(key, index), group, $"{what} took effect twice, in entries {effects[key]} and {index}");
}
