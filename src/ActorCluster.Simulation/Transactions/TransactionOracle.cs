using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// Checks that grain transactions are atomic: a prepared turn is written if and only if its transaction has committed, and no lock remains.
/// </summary>
/// <param name="coverage">Counts the observed events.</param>
sealed class TransactionOracle(Coverage coverage)
{
    readonly Dictionary<ulong, (TransactionId Transaction, GrainLock Lock)> _prepared = [];
    readonly Dictionary<TransactionId, bool> _outcomes = [];

    /// <summary>Gets the number of grains that are locked.</summary>
    public int Locks => _prepared.Count;

    /// <summary>Returns a grain with the state of a committed transaction that its partition has not resolved yet.</summary>
    public StoredGrain CommittedOf(GrainStatePart part, string kind, string identity)
    {
        var stored = part.Find(kind, identity);
        if (part.Locks.Find(kind, identity) is not { Turn: var turn } locked || !_outcomes.GetValueOrDefault(locked.Transaction)) return stored;
        return turn.Effects is { DeleteState: true } ? StoredGrain.New : stored with { State = turn.HasState ? turn.State : stored.State };
    }

    /// <summary>Records a step that succeeded, when it is applied for the first time.</summary>
    /// <returns>The turns that it has written.</returns>
    public List<GrainCommand> Applied(TransactionCommand command, CommandReply reply)
    {
        List<GrainLock> written = [];
        foreach (var locked in command.Grains) ResolveBaseOf(locked.Turn, written);
        if (command.Commit is not null)
        {
            if (command.Transaction is { } id && !_outcomes.TryAdd(id, true)) throw Torn("committed after one of its turns was discarded");
            if (!command.Commit.Reply.IsEmpty) coverage.Count(command.Transaction is null ? "transaction in one entry" : "transaction in two phases");
            written.AddRange(command.Grains);
        }
        else if (command.Resolve is null)
        {
            foreach (var locked in command.Grains) _prepared.Add(locked.Hold, (command.Transaction, locked));
        }
        else
        {
            foreach (var released in TransactionApplied.Parser.ParseFrom(reply.PartReply).Released) Resolved(released, written);
        }

        return [.. written.Where(locked => locked.Writes()).Select(locked => locked.Turn)];
    }

    /// <summary>Records a plain turn that succeeded.</summary>
    /// <returns>The prepared turn that was written before it, or null.</returns>
    public GrainCommand? Applied(GrainCommand turn)
    {
        List<GrainLock> written = [];
        ResolveBaseOf(turn, written);
        return written.SingleOrDefault()?.Turn;
    }

    /// <summary>A turn that is accepted for a locked grain implies the commit of that lock.</summary>
    void ResolveBaseOf(GrainCommand turn, List<GrainLock> written)
    {
        var key = GrainStatePart.KeyOf(turn.Kind, turn.Identity);
        if (_prepared.Values.FirstOrDefault(prepared => prepared.Lock.Key() == key).Lock is not { } locked) return;
        coverage.Count("lock resolved by the next turn");
        Resolved(new GrainLock { Hold = locked.Hold, Committed = true }, written);
    }

    void Resolved(GrainLock released, List<GrainLock> written)
    {
        if (!_prepared.Remove(released.Hold, out var prepared)) throw Torn("had a lock that was resolved twice");
        _outcomes.TryAdd(prepared.Transaction, false);
        if (_outcomes[prepared.Transaction] != released.Committed) throw Torn($"has another outcome at {prepared.Lock.Key()} than was decided");
        if (released.Committed) written.Add(prepared.Lock);
        else coverage.Count("prepared turn discarded");
    }

    static OracleViolationException Torn(string what) => new($"a transaction is not atomic: it {what}");
}
