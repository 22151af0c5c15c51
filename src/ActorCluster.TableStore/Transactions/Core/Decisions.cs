using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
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

    /// <summary>The length of the prefix that binds a token to its caller.</summary>
    const int BindingLength = 37;

    readonly IRowStore _rows;
    readonly FirstRows _decisionRows;
    readonly FirstRows _unfinishedRows;
    int _unfinished;

    public Decisions(IRowStore rows)
    {
        _rows = rows;
        _decisionRows = new FirstRows(rows, RowSpaces.AllDecisions, KeyWriter.After(RowSpaces.AllDecisions)!);
        _unfinishedRows = new FirstRows(rows, RowSpaces.AllUnfinished, KeyWriter.After(RowSpaces.AllUnfinished)!);
        _unfinished = Unfinished.Count();
    }

    /// <summary>The number of commits that participants may not have learned of yet. Any thread may read it.</summary>
    public int UnfinishedCount => Volatile.Read(ref _unfinished);

    /// <summary>The unfinished commits with the locations of their locks, ordered by transaction deadline.</summary>
    public IEnumerable<(TransactionId Transaction, UnfinishedTransaction Locks)> Unfinished => _rows
        .Read(RowSpaces.AllUnfinished, KeyWriter.After(RowSpaces.AllUnfinished))
        .Select(row => (RowSpaces.TransactionOf(row.Key), UnfinishedTransaction.Parser.ParseFrom(row.Value)));

    /// <summary>Decides a transaction, unless it is already decided.</summary>
    /// <param name="request">The proposed decision.</param>
    /// <param name="timeMs">The time of the entry.</param>
    /// <param name="commitMs">The commit time, if this entry commits the transaction.</param>
    /// <param name="grains">The grains that the transaction has locked in other partitions.</param>
    /// <returns>The state of the transaction, which is final.</returns>
    public TransactionState Decide(DecideTransaction request, ulong timeMs, ulong commitMs, IEnumerable<string>? grains = null)
    {
        var clock = Pass(timeMs);
        Forget(clock);
        var state = State(request.Transaction, request.Token, clock);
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
        state.Standing = commits ? TransactionStanding.Committed : TransactionStanding.Aborted;
        return state;
    }

    /// <summary>
    /// Commits a transaction that has locked only grains, unless it was aborted. Its commit is proposed only once, and only a lock leads to a request
    /// for its state. So its record as an unfinished commit is all that it needs, and nothing is retained afterward.
    /// </summary>
    public bool TryCommit(TransactionId transaction, IEnumerable<string> grains, ulong timeMs)
    {
        var clock = CoordinatorClock.Read(_rows);
        if (timeMs >= clock.TimeMs + MinGrainStepMs) Forget(clock = Pass(timeMs));
        if (IsOver(transaction, clock) || _decisionRows.Contains(RowSpaces.Decision(transaction))) return false;
        _unfinishedRows.Set(RowSpaces.UnfinishedOf(transaction), new UnfinishedTransaction { Grains = { grains } }.ToByteString());
        Volatile.Write(ref _unfinished, _unfinished + 1);
        return true;
    }

    /// <summary>Returns the known state of a transaction and of a token.</summary>
    public TransactionState Ask(AskTransaction request) => State(request.Transaction, request.Token, CoordinatorClock.Read(_rows));

    /// <summary>Records that no partition holds the transaction's locks anymore.</summary>
    public void Finish(TransactionId transaction)
    {
        var key = RowSpaces.UnfinishedOf(transaction);
        if (!_unfinishedRows.Contains(key)) return;
        _unfinishedRows.Remove(key);
        Volatile.Write(ref _unfinished, _unfinished - 1);
    }

    TransactionState State(TransactionId? transaction, string token, HomeClock clock)
    {
        var state = new TransactionState { HomeMs = clock.PassedMs };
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
            else if (IsOver(transaction, clock))
            {
                state.Standing = TransactionStanding.Aborted;
            }
        }

        if (token.Length > 0 && (Use(token) ?? UnboundUse(token)) is { } use
            && !IsOver(use.Transaction, clock) && !use.Transaction.Equals(transaction))
            state.FirstRequestHash = use.RequestHash;
        return state;
    }

    TokenUse? Use(string token) => _rows.TryGet(RowSpaces.Token(token), out var row) ? TokenUse.Parser.ParseFrom(row) : null;

    /// <summary>Finds a token that was used before the cluster bound tokens to their callers.</summary>
    TokenUse? UnboundUse(string token) =>
        token is ['\u0001', ..] && token.Length > BindingLength && token[BindingLength] != '\u0001' ? Use(token[BindingLength..]) : null;

    static bool IsOver(TransactionId transaction, HomeClock clock) => transaction.UntilMs <= CoordinatorClock.Of(clock, transaction);

    HomeClock Pass(ulong timeMs)
    {
        var clock = CoordinatorClock.Read(_rows);
        if (timeMs <= clock.TimeMs) return clock;
        CoordinatorClock.Pass(clock, Math.Min(timeMs - clock.TimeMs, MaxStepMs));
        clock.TimeMs = timeMs;
        _rows.Set(RowSpaces.HomeClock, clock.ToByteString());
        return clock;
    }

    void Forget(HomeClock clock)
    {
        var end = RowSpaces.DecisionsAfter(clock.PassedMs);
        foreach (var (key, value) in _decisionRows.Take(LookedAt).TakeWhile(row => BytesOrder.Compare(row.Key, end) < 0).ToArray())
        {
            var transaction = RowSpaces.TransactionOf(key);
            if (!IsOver(transaction, clock)) continue;
            if (_unfinishedRows.Contains(RowSpaces.UnfinishedOf(transaction))) continue;
            _decisionRows.Remove(key);
            var token = TransactionDecision.Parser.ParseFrom(value).Token;
            if (token.Length > 0 && Use(token)?.Transaction.Equals(transaction) == true) _rows.Remove(RowSpaces.Token(token));
        }
    }
}
