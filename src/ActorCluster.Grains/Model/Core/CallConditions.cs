using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Model;

/// <summary>Names what the fields of a <see cref="GrainCall"/> mean in combination.</summary>
static class CallConditions
{
    extension(GrainCall call)
    {
        /// <summary>Gets whether its turn gets a log entry even without changes, to consume the number of a message or an idempotency key.</summary>
        public bool IsAlwaysLogged => call is { UsesNumber: true, Transaction: null };

        /// <summary>Gets whether only its own handler decides what it commits, unlike for a message, a key, a tick or a transaction.</summary>
        public bool IsOrdinary => call is { UsesNumber: false, Transaction: null, Tick: null };

        /// <summary>Gets whether it is the first attempt of an ordinary call, for which no reply can have been stored.</summary>
        public bool IsFirstOrdinaryAttempt => call.IsOrdinary && !call.Repeated;

        /// <summary>Gets whether its session may have the reply of an earlier attempt.</summary>
        public bool IsRetryInSession => call is { Repeated: true, Session: not null };

        /// <summary>Gets whether it has a session in which a turn without changes leaves no record.</summary>
        public bool HasUnloggedSession => call is { UsesNumber: false, Session: not null };

        /// <summary>Gets whether its handler may have run before. A message or a call with a key can be marked as a retry without that.</summary>
        public bool MayRunAgain =>
            call is { MayHaveRun: true } or { Repeated: true, UsesNumber: false } or { Nested.IsRetry: true } or { KeyedRun: not null };

        /// <summary>Gets whether its sender retries it after a transient failure. Nothing retries a plain actor message.</summary>
        public bool IsRetriedBySender => call is { Session: not null } or { Tick: not null };

        /// <summary>Gets whether it is a tick or the start of a transaction, which the leader sends once and then waits for.</summary>
        public bool IsSentOnceByLeader => call is { Tick: not null } or { Transaction: not null, Session: not null };

        /// <summary>Gets whether a reminder or a grain has made it, so that the runtime may retry it without a client.</summary>
        public bool IsFromCluster => call is { Tick: not null } or { Caller: not null };

        /// <summary>Gets whether it is a message from an outbox that carries the next ones of its sender.</summary>
        public bool LeadsMessageBatch => call is { Caller: not null, UsesNumber: true, Followers.Count: > 0 };

        /// <summary>Gets whether it has a field that only a verified sender may set.</summary>
        public bool HasClaims =>
            call.IsFromCluster || call is not { Chain.Count: 0, Session: null, Transaction: null, Nested: null, Restored: null, KeyedRun: null };
    }
}
