using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Model;

/// <summary>How a call came about.</summary>
enum CallOrigin
{
    /// <summary>A client, a node or a handler waits for it.</summary>
    Call,

    /// <summary>A caller waits for it, and has given it an idempotency key.</summary>
    KeyedCall,

    OneWay,

    /// <summary>An outbox delivers it, for <c>Send</c> or for a topic.</summary>
    Message,

    Reminder,
    Timer,

    /// <summary>It is a plain Proto.Actor message without an envelope.</summary>
    ActorMessage,

    /// <summary>It is the first call of the transaction that its method has started.</summary>
    OwnTransaction,

    /// <summary>Code that runs in a transaction waits for it.</summary>
    InTransaction,

    /// <summary>It runs <c>OnActivateAsync</c> or <c>OnDeactivateAsync</c>.</summary>
    Lifecycle,
}

static class CallOrigins
{
    /// <summary>Returns the origin of a call that has arrived in an envelope.</summary>
    public static CallOrigin Of(GrainCall call)
    {
        if (call.Transaction is { } transaction) return transaction.HoldsNothing ? CallOrigin.OwnTransaction : CallOrigin.InTransaction;
        if (call.Tick is not null) return CallOrigin.Reminder;
        if (call.OneWay) return CallOrigin.OneWay;
        if (call.Session?.IdempotencyKey.Length > 0) return CallOrigin.KeyedCall;
        return call.UsesNumber ? CallOrigin.Message : CallOrigin.Call;
    }

    /// <summary>Returns whether no application code waits for the call.</summary>
    public static bool IsBackground(this CallOrigin origin) => origin is CallOrigin.OneWay or CallOrigin.Timer || origin.IsDelivery();

    /// <summary>Returns whether the runtime retries the call until it has succeeded, which is safe only if a failure undoes all of it.</summary>
    public static bool IsDelivery(this CallOrigin origin) => origin is CallOrigin.Message or CallOrigin.Reminder;
}
