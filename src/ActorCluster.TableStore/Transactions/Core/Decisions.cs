using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore.Transactions;

/// <summary>
/// The decisions of the transactions that this partition coordinates (their "home"). Invariants: a transaction's first decision is final; it is
/// retained until the transaction's deadline has passed and all participants have applied it; and no commit is decided after the deadline. So a
/// missing record means undecided before the deadline, and afterward that the transaction can no longer commit. The coordinator's clock advances by
/// at most <see cref="MaxStepMs"/> per entry, so a leader whose clock is ahead cannot expire all decisions in one step.
/// </summary>
sealed class Decisions
{
    /// <summary>The maximum time that passes between two entries. This constant and the next two are replicated rules.</summary>
    const ulong MaxStepMs = 10_000;

    /// <summary>The minimum time by which <see cref="TryCommit"/> advances the clock, so that most commits do not write it.</summary>
    const ulong MinGrainStepMs = 100;

    /// <summary>The number of old decisions to check for removal with each new one.</summary>
    const int LookedAt = 8;

    /// <summary>The number of old decisions that <see cref="Expire"/> checks for removal. This is a replicated rule.</summary>
    const int ExpiredPerEntry = 2_000;

    /// <summary>The length of the prefix that binds a token to its caller.</summary>
    const int BindingLength = 37;

    readonly IRowStore _rows;
    readonly FirstRows _decisionRows;
    readonly FirstRows _unfinishedRows;

    /// <summary>The stored clock, which only this class writes.</summary>
    readonly HomeClock _clock;
    int _unfinished;
    ulong _expiryDueMs;

    public Decisions(IRowStore rows)
    {
        (_rows, _clock) = (rows, CoordinatorClock.Read(rows));
        _decisionRows = new FirstRows(rows, RowSpaces.AllDecisions, KeyWriter.After(RowSpaces.AllDecisions)!);
        _unfinishedRows = new FirstRows(rows, RowSpaces.AllUnfinished, KeyWriter.After(RowSpaces.AllUnfinished)!);
        _unfinished = Unfinished.Count();
        PlanExpiry(_decisionRows.Take(1).Any());
    }

    /// <summary>
    /// The time from which the clock needs an entry, so that the stored decisions expire without new transactions. It is the maximum value if there
    /// are none. Any thread may read it.
    /// </summary>
    public ulong ExpiryDueMs => Volatile.Read(ref _expiryDueMs);

    /// <summary>The number of commits that participants may not have learned of yet. Any thread may read it.</summary>
    public int UnfinishedCount => Volatile.Read(ref _unfinished);

    /// <summary>The unfinished commits with the locations of their locks, ordered by transaction deadline.</summary>
    public IEnumerable<(TransactionId Transaction, UnfinishedTransaction Locks)> Unfinished => _rows
        .Read(RowSpaces.AllUnfinished, KeyWriter.After(RowSpaces.AllUnfinished))
        .Select(row => (RowSpaces.TransactionOf(row.Key), UnfinishedTransaction.Parser.ParseFrom(row.Value.Span)));

    /// <summary>Decides a transaction, unless it is already decided.</summary>
    /// <param name="request">The proposed decision.</param>
    /// <param name="timeMs">The time of the entry.</param>
    /// <param name="commitMs">The commit time, if this entry commits the transaction.</param>
    /// <param name="grains">The grains that the transaction has locked in other partitions.</param>
    /// <returns>The state of the transaction, which is final.</returns>
    public TransactionState Decide(DecideTransaction request, ulong timeMs, ulong commitMs, IEnumerable<string>? grains = null)
    {
        Pass(timeMs);
        Forget();
        var state = State(request.Transaction, request.Token);
        if (state.Standing != TransactionStanding.Undecided) return state;
        var commits = request.Commit && !state.HasFirstRequestHash;
        var decision = new TransactionDecision { Commit = commits };
        if (commits)
        {
            decision.Token = request.Token;
            decision.CommitMs = state.CommitMs = commitMs;
            if (request.Token.Length > 0)
                _rows.Set(
                    RowSpaces.Token(request.Token),
                    new TokenUse { Transaction = request.Transaction, RequestHash = request.RequestHash }.ToByteString());
            var unfinished = new UnfinishedTransaction { Routes = { request.Routes }, Grains = { grains ?? [] } };
            _unfinishedRows.Set(RowSpaces.UnfinishedOf(request.Transaction), unfinished.ToByteString());
            Volatile.Write(ref _unfinished, _unfinished + 1);
        }

        _decisionRows.Set(RowSpaces.Decision(request.Transaction), decision.ToByteString());
        PlanExpiry(hasDecisions: true);
        state.Standing = commits ? TransactionStanding.Committed : TransactionStanding.Aborted;
        return state;
    }

    /// <summary>
    /// Commits a transaction that has locked only grains, unless it was aborted. Its commit is proposed only once, and only a lock leads to a request
    /// for its state. So its record as an unfinished commit is all that it needs, and nothing is retained afterward.
    /// </summary>
    public bool TryCommit(TransactionId transaction, IEnumerable<string> grains, ulong timeMs)
    {
        if (timeMs >= _clock.TimeMs + MinGrainStepMs)
        {
            Pass(timeMs);
            Forget();
        }

        if (IsOver(transaction) || _decisionRows.Contains(RowSpaces.Decision(transaction))) return false;
        _unfinishedRows.Set(RowSpaces.UnfinishedOf(transaction), new UnfinishedTransaction { Grains = { grains } }.Serialize());
        Volatile.Write(ref _unfinished, _unfinished + 1);
        return true;
    }

    /// <summary>Advances the clock, and removes a batch of the decisions and tokens that have expired.</summary>
    /// <returns>Whether more may have expired.</returns>
    public bool Expire(ulong timeMs)
    {
        Pass(timeMs);
        var oldest = _rows.Read(RowSpaces.AllDecisions, RowSpaces.DecisionsAfter(_clock.PassedMs)).Take(ExpiredPerEntry).ToArray();
        var removed = oldest.Count(TryForget);
        PlanExpiry(_decisionRows.Take(1).Any());
        return removed > 0 && oldest.Length == ExpiredPerEntry;
    }

    /// <summary>Returns the known state of a transaction and of a token.</summary>
    public TransactionState Ask(AskTransaction request) => State(request.Transaction, request.Token);

    /// <summary>Records that no partition holds the transaction's locks anymore.</summary>
    public void Finish(TransactionId transaction)
    {
        var key = RowSpaces.UnfinishedOf(transaction);
        if (!_unfinishedRows.Contains(key)) return;
        _unfinishedRows.Remove(key);
        Volatile.Write(ref _unfinished, _unfinished - 1);
    }

    TransactionState State(TransactionId? transaction, string token)
    {
        var state = new TransactionState { HomeMs = _clock.PassedMs };
        if (transaction is not null)
        {
            if (_rows.TryGet(RowSpaces.Decision(transaction), out var row))
            {
                var decision = TransactionDecision.Parser.ParseFrom(row);
                (state.Standing, state.CommitMs) = (decision.Commit ? TransactionStanding.Committed : TransactionStanding.Aborted, decision.CommitMs);
            }
            else if (_unfinished > 0 && _unfinishedRows.Contains(RowSpaces.UnfinishedOf(transaction)))
            {
                state.Standing = TransactionStanding.Committed;
            }
            else if (IsOver(transaction))
            {
                state.Standing = TransactionStanding.Aborted;
            }
        }

        if (token.Length > 0 && (Use(token) ?? UnboundUse(token)) is { } use
            && !IsOver(use.Transaction) && !use.Transaction.Equals(transaction))
            state.FirstRequestHash = use.RequestHash;
        return state;
    }

    TokenUse? Use(string token) => _rows.TryGet(RowSpaces.Token(token), out var row) ? TokenUse.Parser.ParseFrom(row) : null;

    /// <summary>Finds a token that was used before the cluster bound tokens to their callers.</summary>
    TokenUse? UnboundUse(string token) =>
        token is ['\u0001', ..] && token.Length > BindingLength && token[BindingLength] != '\u0001' ? Use(token[BindingLength..]) : null;

    bool IsOver(TransactionId transaction) => transaction.UntilMs <= CoordinatorClock.Of(_clock, transaction);

    /// <summary>Lets the clock run again from an earlier date. The time that has passed stays, so no transaction's deadline moves.</summary>
    public void SetTimeBack(ulong nowMs)
    {
        if (_clock.TimeMs <= nowMs) return;
        _clock.TimeMs = nowMs;
        PlanExpiry(_decisionRows.Take(1).Any());
        _rows.Set(RowSpaces.HomeClock, _clock.ToByteString());
    }

    void Pass(ulong timeMs)
    {
        if (timeMs <= _clock.TimeMs) return;
        CoordinatorClock.Pass(_clock, Math.Min(timeMs - _clock.TimeMs, MaxStepMs));
        _clock.TimeMs = timeMs;
        _rows.Set(RowSpaces.HomeClock, _clock.ToByteString());
    }

    void Forget()
    {
        var end = RowSpaces.DecisionsAfter(_clock.PassedMs);
        foreach (var row in _decisionRows.Take(LookedAt).TakeWhile(row => BytesOrder.Compare(row.Key, end) < 0).ToArray()) TryForget(row);
    }

    bool TryForget(Row decision)
    {
        var transaction = RowSpaces.TransactionOf(decision.Key);
        if (!IsOver(transaction) || _unfinishedRows.Contains(RowSpaces.UnfinishedOf(transaction))) return false;
        _decisionRows.Remove(decision.Key);
        var token = TransactionDecision.Parser.ParseFrom(decision.Value).Token;
        if (token.Length > 0 && Use(token)?.Transaction.Equals(transaction) == true) _rows.Remove(RowSpaces.Token(token));
        return true;
    }

    void PlanExpiry(bool hasDecisions) => Volatile.Write(ref _expiryDueMs, hasDecisions ? _clock.TimeMs + (MaxStepMs * 4 / 5) : ulong.MaxValue);
}
