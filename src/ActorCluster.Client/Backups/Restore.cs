using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Writes the pieces of a backup into the partitions of another cluster, each of which takes the data in its hash range. Grain messages that were
/// pending at the time of the backup are delivered, unless their receivers had already processed them. Transactions that had committed without all
/// their participants knowing it are completed.
/// </summary>
/// <param name="manifest">The backup's manifest.</param>
/// <param name="rootOf">Returns the partition by which the target cluster numbers the messages to an identity.</param>
sealed class Restore(BackupManifest manifest, Func<string, uint> rootOf)
{
    public const string GrainsPart = "grains";
    public const string TablesPart = "tables";

    /// <summary>The first byte of the row key of a table item, which is part of the storage format.</summary>
    public const byte ItemRow = 2;

    /// <summary>The sequence numbers that the source cluster had processed, by receiving partition and channel.</summary>
    readonly Dictionary<(uint To, uint Channel), SessionState> _taken = [];

    /// <summary>The time of each partition's clock, against which its keys expire.</summary>
    readonly Dictionary<uint, ulong> _clocks = [];

    /// <summary>The committed transactions of all partitions.</summary>
    readonly List<TableRow> _committed = [];

    /// <summary>The pending messages, and whether an earlier restore has stored their IDs.</summary>
    readonly List<((uint To, uint Channel) Route, ulong Sequence, bool HasIds)> _pending = [];

    /// <summary>The number of messages that each prepared turn would send.</summary>
    readonly List<(TransactionId Transaction, int Messages)> _prepared = [];

    /// <summary>The leases that had not ended, with their remaining time.</summary>
    readonly List<LeaseState> _leases = [];

    /// <summary>The highest version and the highest generation of an epoch in any partition of the backup.</summary>
    readonly NumberFloor _highest = new() { Generation = 1 };

    /// <summary>Records a piece's processed messages, leases and transactions. Call it for every piece before the first is written.</summary>
    /// <param name="partition">The piece's partition.</param>
    /// <param name="piece">The piece.</param>
    /// <param name="tables">Also receives its table rows, so that they are parsed only once.</param>
    /// <param name="grains">Also receives its grains.</param>
    public void Note(uint partition, PartitionSnapshot piece, Action<TableRows>? tables = null, Action<GrainStates>? grains = null)
    {
        _highest.Version = Math.Max(_highest.Version, piece.AppliedIndex + (piece.Place?.VersionOffset ?? 0));
        if (piece.Place is { } place) _highest.Generation = Math.Max(_highest.Generation, place.Generation + place.GenerationOffset);
        if (piece.ClockMs > 0) _clocks[partition] = piece.ClockMs;
        var clock = _clocks.GetValueOrDefault(partition);
        _leases.AddRange(
            piece.Leases.Where(lease => lease.ExpiresMs > clock).Select(lease => new LeaseState(lease) { ExpiresMs = lease.ExpiresMs - clock }));
        foreach (var session in piece.Sessions)
            if (session.Channel > 0) _taken[(partition, session.Channel)] = session;
        foreach (var state in piece.Parts)
        {
            if (state.Part == TablesPart)
            {
                var rows = TableRows.Parser.ParseFrom(state.State);
                _committed.AddRange(rows.Rows.Where(r => TransactionRows.IsCommitted(r.Key)));
                tables?.Invoke(rows);
            }
            else if (state.Part == GrainsPart)
            {
                var states = GrainStates.Parser.ParseFrom(state.State);
                NoteMessages(partition, states);
                grains?.Invoke(states);
            }
        }
    }

    /// <summary>Counts the messages that the restore delivers, and those of them that get another <c>Turn.Id</c> than in their cluster.</summary>
    public (long All, long WithNewIds) CountMessages()
    {
        // The message of a transaction gets its sequence number only when the prepared turn is applied.
        var committed = CommittedTransactions();
        var all = _prepared.Where(turn => committed.Contains(turn.Transaction)).Sum(turn => (long)turn.Messages);
        var withNewIds = all;
        foreach (var (route, sequence, hasIds) in _pending)
        {
            var session = _taken.GetValueOrDefault(route);
            if (WasProcessed(sequence, session)) continue;
            all++;
            if (!hasIds && session is not { SessionId: > 0 }) withNewIds++;
        }

        return (all, withNewIds);
    }

    /// <summary>Raises versions and epochs, then writes the leases: a partition would remove the keys of a lease that does not exist yet.</summary>
    public async Task BeginAsync(PieceImport import, Erasure? erasure, CancellationToken ct)
    {
        await import.SendFirstAsync(Deliveries(areHeld: true), _highest, ct);
        if (erasure is not null)
        {
            await import.EraseAsync(erasure, ct);

            // A leader forgets the erased messages when its epochs rise.
            await import.SendFirstAsync(Deliveries(areHeld: true), _highest, ct);
        }

        foreach (var leases in _leases.Chunk(Limits.MaxImportedKeys))
            await import.SendAsync(new PartitionSnapshot { Leases = { leases } }, LeaseIds.HomeHash, LeaseIds.HomeHash, ct);
    }

    /// <summary>Returns what to import for a piece of the backup. After the first pass, several threads may call it.</summary>
    public IEnumerable<PartitionSnapshot> PiecesToImport(BackupPart part, PartitionSnapshot piece)
    {
        // Sessions and stored replies are not restored, because their callers know nothing of this cluster.
        var wanted = new PartitionSnapshot();
        foreach (var item in piece.Items)
        {
            if (item.ExpiresMs > 0)
            {
                var clock = _clocks.GetValueOrDefault(part.Partition);
                if (item.ExpiresMs <= clock) continue;
                item.ExpiresMs -= clock;
            }

            wanted.Items.Add(item);
            if (wanted.Items.Count < Limits.MaxImportedKeys) continue;
            yield return wanted;
            wanted = new PartitionSnapshot();
        }

        wanted.LeasedKeys.Add(piece.LeasedKeys);
        foreach (var state in piece.Parts)
        {
            wanted.Parts.Add(state.Part switch
            {
                GrainsPart => WithPendingMessages(part.Partition, state),
                TablesPart => WithCommitted(state),
                _ => state,
            });
        }

        if (wanted.Items.Count > 0 || wanted.LeasedKeys.Count > 0 || wanted.Parts.Count > 0) yield return wanted;
    }

    /// <summary>Returns the piece that holds or releases a partition's messages and reminders.</summary>
    public static PartitionSnapshot Deliveries(bool areHeld) =>
        new() { Parts = { new PartState { Part = GrainsPart, State = new GrainStates { EffectsHeld = areHeld }.ToByteString() } } };

    void NoteMessages(uint partition, GrainStates grains)
    {
        foreach (var pending in grains.Channels.SelectMany(channel => channel.Pending))
            _pending.Add((RouteOf(pending, partition), pending.Sequence, pending.Message.Restored is not null));
        _prepared.AddRange(grains.Locks.Select(locked => (locked.Transaction, locked.Turn.Effects?.Messages.Count ?? 0)));
    }

    HashSet<TransactionId> CommittedTransactions() => [.. _committed.Select(row => TransactionRows.TransactionOf(row.Key.Span))];

    PartState WithPendingMessages(uint partition, PartState state)
    {
        var grains = GrainStates.Parser.ParseFrom(state.State);
        grains.EffectsHeld = true;
        grains.KeepsChanges = true;
        if (grains.Locks.Count > 0) MarkCommitted(grains.Locks);
        foreach (var reminder in grains.Grains.SelectMany(grain => grain.Reminders))
            (reminder.Attempts, reminder.FollowsInterrupted) = (RestoredAttempts(reminder.Attempts), false);
        foreach (var channel in grains.Channels)
        {
            foreach (var pending in channel.Pending.ToArray())
            {
                var attempts = pending.Message.Attempts;
                pending.Message.Attempts = RestoredAttempts(attempts);
                pending.Message.Receipt?.Partition = rootOf(pending.Sender.Identity);
                var session = _taken.GetValueOrDefault(RouteOf(pending, partition));
                if (!WasProcessed(pending.Sequence, session)) Redirect(pending, session, attempts);
                else if (Receipts.Of(pending) is { } receipt) pending.Message = receipt;
                else channel.Pending.Remove(pending);
            }
        }

        return new PartState { Part = state.Part, State = grains.ToByteString() };
    }

    /// <summary>
    /// Failures in the other cluster do not count here, so the time limits start again. But a backup has the effects of a failed run without their
    /// replies. Such a run is dated so far back that its replies count as expired, which keeps the next run from writing again (G12).
    /// </summary>
    static DeliveryAttempts? RestoredAttempts(DeliveryAttempts? attempts) =>
        attempts is { HasEffects: true } ? new DeliveryAttempts { HasEffects = true, LastRunMs = 1 } : null;

    /// <summary>Marks the prepared turns of committed transactions, so that the import applies them. It discards the others.</summary>
    void MarkCommitted(IEnumerable<GrainLock> locks)
    {
        var committed = CommittedTransactions();
        foreach (var locked in locks)
        {
            locked.Committed = committed.Contains(locked.Transaction);
            foreach (var message in locked.Turn.Effects?.Messages ?? [])
            {
                message.Partition = rootOf(message.Identity);
                message.Receipt?.Partition = rootOf(locked.Turn.Identity);
            }
        }
    }

    /// <summary>Adds the commit records, so that the prepared writes of committed transactions become items.</summary>
    PartState WithCommitted(PartState state)
    {
        if (_committed.Count == 0) return state;
        var rows = TableRows.Parser.ParseFrom(state.State);
        if (!rows.Rows.Any(r => TransactionRows.IsLock(r.Key))) return state;
        rows.Rows.Add(_committed);
        return new PartState { Part = state.Part, State = rows.ToByteString() };
    }

    /// <summary>Addresses a message to the target cluster. An external system may already know its turn's ID as an idempotency key.</summary>
    void Redirect(PendingMessage pending, SessionState? session, DeliveryAttempts? attempts)
    {
        var message = pending.Message;
        var id = attempts?.FirstAttempt?.SessionId ?? session?.SessionId ?? 0;
        var sequence = attempts?.FirstAttempt?.Sequence ?? pending.Sequence;

        // Backups of release 0.4.0 and earlier lack the session's ID.
        if (id > 0)
            message.Restored ??= new() { ClusterId = manifest.ClusterId, Partition = message.Partition, SessionId = id, Sequence = sequence };
        message.Restored?.Round += attempts?.FailedRuns ?? 0;
        message.Partition = rootOf(message.Identity);
    }

    /// <summary>
    /// Returns the key of the receiver's session for a message. A channel that was never used has no session. After splits, the receiver may be in
    /// another partition than the message names, and the channel may differ from the sender's partition number.
    /// </summary>
    (uint To, uint Channel) RouteOf(PendingMessage pending, uint from)
    {
        var hash = StableHash.Of(pending.Message.Identity);
        var to = manifest.Parts.First(part => part.FirstHash <= hash && hash <= part.LastHash).Partition;
        return (to, pending.Channel == 0 ? from + 1 : pending.Channel);
    }

    /// <summary>A reply without a request hash closed the number: the message was about to become a dead letter, and has not taken effect.</summary>
    static bool WasProcessed(ulong sequence, SessionState? session) => session is not null
        && (sequence < session.LowestPending || session.Replies.Any(reply => reply.Sequence == sequence && reply.RequestHash != 0));
}
