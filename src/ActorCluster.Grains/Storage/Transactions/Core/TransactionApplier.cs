using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Applies the steps of grain transactions to a partition. Serializability rests on these checks alone: a turn is accepted only if its grain still
/// has the version that it read and no lock on a later one. A rejected step changes no grain and no item.
/// </summary>
readonly struct TransactionApplier(GrainStatePart grains, ITransactionTables tables, HashRange range)
{
    public CommandReply Apply(TransactionCommand command, in ApplyContext context)
    {
        if (command.Resolve is { } resolve) return Resolve(resolve, context);
        var failure = Validate(command, context) ?? (command.Items.Count > 0 ? tables.Prepare(command.Items, command.Transaction, context) : null);
        if (failure is not null) return new CommandReply { Failure = failure };
        return command.Commit is null ? Lock(command, context) : Commit(command, context);
    }

    /// <summary>Returns a failure unless everything that a transaction has read in this partition is current.</summary>
    public Failure? Validate(TransactionCommand command, in ApplyContext context)
    {
        if (command is { Commit: not null, Transaction: { } id } && !range.IsAll && !range.Contains(TransactionRows.RouteOf(id.Home)))
            return Elsewhere();
        foreach (var locked in command.Grains.AsSpan())
            if (grains.CheckTurn(locked.Turn, context) is { } failure) return failure;
        return command.Items.Count > 0 ? tables.Validate(command.Items) : null;
    }

    /// <summary>Writes the locked turn that an accepted turn was computed from.</summary>
    /// <returns>Whether the grain was locked.</returns>
    public bool ResolveBaseOf(GrainCommand turn, in ApplyContext context)
    {
        if (grains.Locks.Find(turn.Kind, turn.Identity) is not { } locked) return false;
        Unlock(locked.Key(), locked, commits: true, context);
        return true;
    }

    /// <summary>Returns whether all grains are in this partition, and none is locked by the transaction that names it.</summary>
    public bool IsResolved(Resolutions resolutions)
    {
        foreach (var resolution in resolutions.Transactions.AsSpan())
            foreach (var key in resolution.Grains.AsSpan())
                if (LockOf(resolution, key) is not null) return false;
        return HasAll(resolutions);
    }

    /// <summary>Writes the turns of a backup whose transactions had committed. Their grains have been imported before them.</summary>
    public void Import(IEnumerable<GrainLock> locks, HashRange imported, in ApplyContext context)
    {
        foreach (var locked in locks)
        {
            if (locked is not { Committed: true, Turn.Pieces.Count: 0 } || !imported.Contains(locked.Turn.Identity)) continue;
            grains.WriteTurn(new GrainCommand(locked.Turn) { Epoch = Epoch.None.ToMessage() }, context);
        }
    }

    CommandReply Lock(TransactionCommand command, in ApplyContext context)
    {
        foreach (var locked in command.Grains.AsSpan())
        {
            ResolveBaseOf(locked.Turn, context);
            // The lock holds the whole state, because a restore writes it without knowing what it replaces.
            if (locked.Turn is ({ Appends: true } or { Pieces.Count: > 0 }) and var turn)
            {
                (turn.State, turn.Appends) = (GrainStatePart.StateAfter(turn, grains.Find(turn.Kind, turn.Identity)), false);
                turn.Pieces.Clear();
            }

            (locked.Transaction, locked.Version) = (command.Transaction, locked.ChangesOnlyState() ? context.Index : 0);
            grains.Locks.Add(locked);
        }

        var clock = command.Items.Count > 0 ? new TransactionApplied { ClockMs = tables.HistoryMs(context.TimeMs) }.Serialize() : ByteString.Empty;
        return new CommandReply { Version = context.Index, PartReply = clock };
    }

    CommandReply Commit(TransactionCommand command, in ApplyContext context)
    {
        if ((command.Transaction is { } id ? tables.Commit(id, command.Commit, context) : 0) is not { } commitMs)
            return new CommandReply { Failure = TransactionFailures.Conflict("a participant stopped waiting for its decision") };
        foreach (var locked in command.Grains.AsSpan())
        {
            ResolveBaseOf(locked.Turn, context);
            grains.WriteTurn(locked.Turn, context);
        }

        var point = command.Commit;
        return new CommandReply { Version = context.Index, Number = (long)commitMs, PartReply = point.Reply, Subject = point.Subject };
    }

    CommandReply Resolve(Resolutions resolutions, in ApplyContext context)
    {
        if (!HasAll(resolutions)) return new CommandReply { Failure = Elsewhere() };
        var applied = new TransactionApplied();
        foreach (var resolution in resolutions.Transactions.AsSpan())
        {
            var commits = resolution.Outcome.Commit;
            if (resolution.HasItems) tables.Resolve(resolution.Outcome, context);
            foreach (var key in resolution.Grains.AsSpan())
            {
                if (LockOf(resolution, key) is not { } locked) continue;
                Unlock(key, locked, commits, context);
                applied.Released.Add(new GrainLock
                {
                    Host = locked.Host,
                    Attempt = locked.Attempt,
                    Hold = locked.Hold,
                    Committed = commits,
                    Version = locked.Version,
                });
            }
        }

        return new CommandReply { Version = context.Index, PartReply = applied.Serialize() };
    }

    void Unlock(string key, GrainLock locked, bool commits, in ApplyContext context)
    {
        grains.Locks.Remove(key);
        if (commits) grains.WriteTurn(locked.Turn, locked.Version > 0 ? context with { Index = locked.Version } : context);
    }

    GrainLock? LockOf(Resolution resolution, string key) =>
        grains.Locks.Find(key) is { } locked && locked.Transaction.Equals(resolution.Outcome.Transaction) ? locked : null;

    bool HasAll(Resolutions resolutions)
    {
        for (var i = 0; i < resolutions.Transactions.Count && !range.IsAll; i++)
            foreach (var key in resolutions.Transactions[i].Grains)
                if (!range.Contains(GrainStatePart.IdentityOf(key))) return false;
        return true;
    }

    static Failure Elsewhere() => Failures.NotExecuted(ErrorCode.WrongPartition, "a partition of the transaction was split");
}
