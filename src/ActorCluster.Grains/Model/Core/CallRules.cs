namespace ActorCluster.Grains.Model;

/// <summary>Where a kind keeps its data.</summary>
enum GrainForm
{
    Durable,
    InMemory,
    Worker,
}

/// <summary>What a method declares. If several apply, the last one counts.</summary>
enum MethodForm
{
    Plain,
    Reentrant,
    ReadOnly,
    Transaction,
    TransactionCreate,
    TransactionJoin,
}

/// <summary>How a call runs, unless it is a callback that joins a waiting turn.</summary>
enum CallMode
{
    /// <summary>It is one turn, during which no other writing call runs.</summary>
    Turn,

    /// <summary>It runs immediately on the committed data.</summary>
    Read,

    /// <summary>Each segment between two awaits is a turn.</summary>
    Interleaved,

    /// <summary>It is one turn, which begins at its first change if reentrant calls are in progress.</summary>
    InterleavedUntilChange,

    /// <summary>The partition's leader starts a transaction, and makes the call again within it.</summary>
    StartsTransaction,

    /// <summary>It is a part of its transaction.</summary>
    JoinsTransaction,

    Rejected,
}

/// <summary>The mode of a call. The error of a rejected call continues a sentence that begins with the method's name.</summary>
readonly record struct CallRule(CallMode Mode, string? Error = null);

/// <summary>The compatibility table: it decides how each combination of kind, method and origin runs. It generates a page of the manual.</summary>
static class CallRules
{
    public static CallRule Decide(GrainForm grain, MethodForm method, CallOrigin origin)
    {
        if (grain == GrainForm.Worker && origin == CallOrigin.KeyedCall)
            return Reject("belongs to a stateless worker, which does not support idempotency keys");
        if (grain == GrainForm.Worker && origin is CallOrigin.Reminder or CallOrigin.ActorMessage)
            return Reject("belongs to a stateless worker, which has no reminders and no address");
        if (method >= MethodForm.Transaction || origin is CallOrigin.OwnTransaction or CallOrigin.InTransaction)
            return DecideTransaction(grain, method, origin);
        if (grain == GrainForm.Worker) return new(CallMode.Turn);
        return new(method switch
        {
            MethodForm.ReadOnly => origin.IsDelivery() ? CallMode.Turn : CallMode.Read,
            MethodForm.Reentrant => origin.IsDelivery() ? CallMode.InterleavedUntilChange : CallMode.Interleaved,
            _ => CallMode.Turn,
        });
    }

    static CallRule DecideTransaction(GrainForm grain, MethodForm method, CallOrigin origin)
    {
        if (grain == GrainForm.InMemory && method < MethodForm.Transaction)
            return Reject("belongs to an in-memory grain, whose fields a transaction cannot roll back; accept that with [Transaction], or use Send");
        if (origin == CallOrigin.InTransaction && method == MethodForm.TransactionCreate)
            return Reject("creates a transaction, so it cannot be called inside one; use CreateOrJoin");
        if (origin is CallOrigin.OwnTransaction or CallOrigin.InTransaction) return new(CallMode.JoinsTransaction);
        if (method == MethodForm.TransactionJoin) return Reject("can be called only inside a transaction");
        if (origin is CallOrigin.Timer or CallOrigin.ActorMessage)
            return Reject("is transactional, but a timer or an actor message cannot start a transaction; use a reminder or a grain reference");
        return new(CallMode.StartsTransaction);
    }

    static CallRule Reject(string error) => new(CallMode.Rejected, error);
}
