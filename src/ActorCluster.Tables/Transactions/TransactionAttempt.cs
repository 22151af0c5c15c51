using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// One attempt to commit a transaction. All partitions prepare their writes concurrently and lock the items. If all succeed, the transaction
/// coordinator (the "home" partition) decides, which is the commit point. The partitions are then notified without waiting, because the caller's next
/// request comes later in their logs. The caller may fail at any point; other nodes finish the transaction (<see cref="TransactionEnds"/>).
/// </summary>
sealed class TransactionAttempt(
    TableCaller tables, TransactionIdSource homes, IReadOnlyList<TransactionWrite> writes, IReadOnlyList<TransactionPart> parts, string token)
{
    readonly ItemWritten[] _written = new ItemWritten[writes.Count];

    /// <returns>The result, or null if the conflict has cleared and the transaction can be retried.</returns>
    public async Task<TransactionResult?> RunAsync(CancellationToken ct)
    {
        if (parts.Count == 1 && token.Length == 0)
        {
            TableCaller.ResultOf(await PrepareAsync(parts[0], null, ct));
            return IsRefused ? await JudgeAsync(null, ct) : new TransactionResult(TransactionEnd.Committed, _written);
        }

        // A retry with other items must reach the same transaction coordinator.
        var (id, home) = await homes.NameAsync(token.Length > 0 ? StableHash.Of(BoundKey.KeyOf(token)) : parts[0].Routes[0], token.Length > 0, ct);
        var prepared = await Task.WhenAll(parts.Select(part => PrepareAsync(part, id, ct)));
        if (IsRefused || prepared.Any(p => p.Failure is not null))
        {
            Tell(id, parts.Where((_, i) => prepared[i].Reply?.Written.Refused != true), commit: false);
            if (prepared.Select(p => p.Failure).FirstOrDefault(f => f is not null) is { } failure) throw NotCommitted(failure);
            return await JudgeAsync(id, ct);
        }

        ulong[] clocks = [.. prepared.Select(p => p.Reply!.Written.ClockMs)];
        return await DecideAsync(id, home, clocks.Contains(0ul) ? 0 : clocks.Max(), ct);
    }

    bool IsRefused => _written.Any(w => w is { Refusal: not WriteRefusal.Accepted });

    async Task<(TableReply? Reply, Failure? Failure)> PrepareAsync(TransactionPart part, TransactionId? id, CancellationToken ct)
    {
        var request = new PrepareItems { Transaction = id, Tables = { part.References } };
        foreach (var at in part.At)
            request.Writes.Add(new TableWrite { Table = part.PlaceOf(writes[at].Table), Write = writes[at].Substitute ?? writes[at].Write });
        var (reply, failure) = await tables.AskAsync(part, Effect.Once, new TableRequest { Prepare = request }, ct);
        if (reply is not null && failure is null)
            foreach (var (at, item) in part.At.Zip(reply.Written.Items)) _written[at] = item;
        return (reply, failure);
    }

    async Task<TransactionResult?> DecideAsync(TransactionId id, uint home, ulong earliestMs, CancellationToken ct)
    {
        var decide = new DecideTransaction
        {
            Transaction = id,
            Commit = true,
            Routes = { parts.SelectMany(p => p.Routes) },
            Token = token,
            RequestHash = token.Length == 0 ? 0 : HashOf(writes),
        };
        decide.EarliestMs = earliestMs;
        var (reply, failure) = await tables.AskAsync(HomeOf(id), Effect.Numbered, new TableRequest { Decide = decide }, ct);
        if (failure is not null)
        {
            // If the decision may have been made, its outcome is unknown, so do not abort.
            if (failure.Outcome == OutcomeKind.NotExecuted || failure.WouldRepeat) Tell(id, parts, commit: false);
            throw new TableCallException(failure);
        }

        homes.Hear(home, reply!.Transaction);
        if (reply.Transaction.Standing == TransactionStanding.Committed)
        {
            // The transaction coordinator has already applied its decision.
            Tell(id, parts.Where(p => p.Partition != home), commit: true, reply.Transaction.CommitMs);
            return new TransactionResult(TransactionEnd.Committed, _written);
        }

        Tell(id, parts, commit: false);
        return FirstUse(reply.Transaction); // without an earlier use of the token, the commit arrived too late
    }

    /// <summary>Interprets a rejection. Its cause may be an earlier request with the same token, or a transaction that has since ended.</summary>
    async Task<TransactionResult?> JudgeAsync(TransactionId? id, CancellationToken ct)
    {
        if (token.Length > 0)
        {
            var known = TableCaller.ResultOf(await tables.AskAsync(HomeOf(id!), Effect.None, new TableRequest
            {
                AskTransaction = new AskTransaction { Token = token },
            }, ct)).Transaction;
            if (FirstUse(known) is { } first) return first;
        }

        var isFree = true;
        foreach (var part in parts) isFree &= await tables.Transactions.ResolveBlockersAsync([.. part.At.Select(at => _written[at])], part.Place, ct);
        if (isFree) return null;
        var ofToken = token.Length > 0 && _written.Any(w => w.LockedBy?.Home == id!.Home);
        return ofToken ? new TransactionResult(TransactionEnd.InProgress, []) : new TransactionResult(TransactionEnd.Refused, _written);
    }

    TransactionResult? FirstUse(TransactionState state) => state.HasFirstRequestHash
        ? new TransactionResult(state.FirstRequestHash == HashOf(writes) ? TransactionEnd.Repeated : TransactionEnd.TokenTaken, [])
        : null;

    /// <summary>
    /// Notifies partitions of the transaction's outcome. The caller may abort only if it has not requested a commit, or if its commit was rejected.
    /// </summary>
    void Tell(TransactionId id, IEnumerable<TransactionPart> to, bool commit, ulong commitMs = 0)
    {
        var resolved = new ResolvedTransaction { Transaction = id, Commit = commit, CommitMs = commitMs };
        var resolve = new TableRequest { Resolve = new ResolveTransactions { Transactions = { resolved } } };
        foreach (var part in to) _ = tables.AskAsync(part.Place, Effect.Harmless, resolve, CancellationToken.None);
    }

    static TableCaller.Place HomeOf(TransactionId id) => new(TableKeys.RouteOf(id.Home));

    /// <summary>Creates a <c>NotExecuted</c> failure: whatever happened to the prepare, no commit was requested.</summary>
    static TableCallException NotCommitted(Failure failure) => new(new Failure(failure) { Outcome = OutcomeKind.NotExecuted });

    /// <summary>Hashes the writes, excluding their return-value options.</summary>
    static ulong HashOf(IEnumerable<TransactionWrite> writes)
    {
        var request = new PrepareItems();
        foreach (var (table, write) in writes)
        {
            var asked = new ItemWrite { Key = write.Key, Condition = write.Condition };
            switch (write.ChangeCase)
            {
                case ItemWrite.ChangeOneofCase.Put: asked.Put = write.Put; break;
                case ItemWrite.ChangeOneofCase.Update: asked.Update = write.Update; break;
                case ItemWrite.ChangeOneofCase.Delete: asked.Delete = true; break;
                default: asked.Check = true; break;
            }

            request.Tables.Add(new TableRef { Id = table.Id });
            request.Writes.Add(new TableWrite { Write = asked });
        }

        return StableHash.Of(request.ToByteArray());
    }
}
