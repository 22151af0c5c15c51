using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

// The commands that restore a backup.
sealed partial class PartitionStateMachine
{
    /// <summary>The number of keys, of grains or of rows that one entry erases. This is a replicated rule.</summary>
    const int MaxErased = 1000;

    /// <inheritdoc cref="IArchivedPart.Tables"/>
    internal IEnumerable<ulong> Tables => _parts.OfType<IArchivedPart>().SelectMany(part => part.Tables);

    /// <summary>Imports data from another cluster, giving it this entry's version and time.</summary>
    CommandReply Import(ImportState import)
    {
        if (import.Step?.Run < RestoreStep?.Run) return new CommandReply { Failure = RestoreSteps.Superseded() };
        var remaining = RestoreSteps.Remaining(RestoreStep, import.Step, new HashRange(import.FirstHash, import.LastHash));
        if (remaining.Count == 0) return new CommandReply();
        if (import.Floor is { } floor)
        {
            Raise(floor);

            // A restored reminder has the ID that it had before, and its calls must take effect again.
            _nested = new NestedRecords();
        }

        if (import.Erasure is { } erasure && Erase(erasure)) return new CommandReply { Found = true };
        foreach (var range in remaining)
        {
            if (Import(import, range) is { Failure: not null } failed) return failed;
            _restoreStep = RestoreSteps.After(RestoreStep, import.Step, range);
        }

        return new CommandReply();
    }

    CommandReply Import(ImportState import, HashRange range)
    {
        try
        {
            foreach (var state in import.Piece.Parts)
            {
                var part = Array.Find(_parts, p => p.Name == state.Part) ?? throw new InvalidDataException($"part '{state.Part}' is not known here");
                part.Import(state.State, range, Context);
            }
        }
        catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException or NotSupportedException)
        {
            return new CommandReply { Failure = Failures.Unknown(ErrorCode.InvalidArgument, $"the piece is not one of a backup: {e.Message}") };
        }

        foreach (var item in import.Piece.Items)
            if (range.Contains(item.Key)) _keys.Import(item, Version);
        foreach (var pair in import.Piece.LeasedKeys)
            if (range.Contains(pair.Key)) _keys.Import(pair);
        foreach (var lease in import.Piece.Leases)
            if (range.Contains(LeaseIds.HomeHash)) Leases.Put(lease.Id, lease.TtlMs, ClockMs + lease.ExpiresMs);
        return new CommandReply();
    }

    /// <returns>Whether more data may remain.</returns>
    bool Erase(Erasure erasure)
    {
        if (_keys.Erase(MaxErased, Version) || _parts.OfType<IArchivedPart>().Any(part => part.Erase(erasure, MaxErased))) return true;

        // A stored reply would report an effect that no longer exists.
        _answered = new IdempotencyTable();
        Leases = new LeaseTable();
        TrackKeys();
        return false;
    }
}
