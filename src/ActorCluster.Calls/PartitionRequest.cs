using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>A request to a partition.</summary>
/// <param name="Key">Selects the partition. It is the request's own key or identity, or any other key in that partition.</param>
/// <param name="Effect">The effect that the request may have.</param>
/// <param name="Build">Builds the message for an attempt, with the request's session and sequence number if it has them.</param>
sealed record PartitionRequest(string Key, Effect Effect, Func<SessionRef?, LinkMessage> Build)
{
    /// <summary>Gets the target partition, which overrides the key, or null to select the partition by the key.</summary>
    public uint? Partition { get; init; }

    /// <summary>Gets how long a node may take to respond to a long-polling request, or null to use the caller's options.</summary>
    public TimeSpan? AttemptTimeout { get; init; }

    /// <summary>
    /// Gets a function that returns the requests that remove the cause of a rejection, or null if there are none. After them, this request is retried
    /// with the same sequence number, because an attempt with an unknown outcome may still arrive after the cause is gone.
    /// </summary>
    public Func<Failure, IEnumerable<PartitionRequest>?>? Remedy { get; init; }

    /// <summary>The caller's deadline as a timestamp of the process's clock, or null if it is unknown.</summary>
    internal long? Ends { get; set; }

    /// <summary>The caller's own token. If it ends a grain call whose attempt has no response yet, the node is asked to cancel it.</summary>
    internal CancellationToken CanceledBy { get; set; }

    /// <summary>Ends the retries before the deadline, unless an attempt may have reached its handler.</summary>
    internal CancellationToken AcceptedBy { get; init; }

    /// <summary>Whether it changes nothing that an application can see, although it must go to the leader.</summary>
    internal bool OnlyReads { get; init; }

    /// <summary>Whether it changes a key permanently, unlike the requests of a lock or a lease, which end with their holder.</summary>
    internal bool WritesKey { get; init; }

    /// <summary>The kind of the grain that it calls, or null if it is another request.</summary>
    internal string? GrainKind { get; init; }

    internal bool IsGrainCall => GrainKind is not null;

    internal SessionTarget Target => new(GrainKind ?? "", Key);

    /// <summary>The batch that it is a part of, or null.</summary>
    internal SharedPosition? Batch { get; init; }

    /// <summary>The <see cref="GrainCall.RequestedMs"/> of all attempts, unless the envelope has its own.</summary>
    internal ulong RequestedMs { get; set; }

    /// <summary>The number of attempts that the caller has already made on its own.</summary>
    internal int EarlierAttempts { get; init; }

    /// <summary>Creates a request for a key. A write without its own session uses a session of the caller's process.</summary>
    public static PartitionRequest Of(string key, KvRequest request)
    {
        var effect = request.OpCase switch
        {
            KvRequest.OpOneofCase.Get => Effect.None,
            // Opening a session twice leaves an unused one, which expires. Only leaders know the latest changes and which keys have expired.
            KvRequest.OpOneofCase.OpenSession or KvRequest.OpOneofCase.Scan or KvRequest.OpOneofCase.Watch => Effect.Harmless,
            KvRequest.OpOneofCase.Lease when request.Lease.HasLook || request.Lease.Sift is not null => Effect.Harmless,
            _ => request.Session is null && request.IdempotencyKey.Length == 0 ? Effect.Once : Effect.Numbered,
        };
        return new PartitionRequest(key, effect, session =>
        {
            var message = new KvRequest
            {
                Session = session ?? request.Session,
                IdempotencyKey = BoundKey.KeyOf(request.IdempotencyKey),
                Principal = BoundKey.PrincipalOf(request.IdempotencyKey),
                Turn = request.Turn?.Clone(),
            };
            if (request.HasPartition) message.Partition = request.Partition;
            if (request.HasLastHash) message.LastHash = request.LastHash;
            switch (request.OpCase)
            {
                case KvRequest.OpOneofCase.Put: message.Put = request.Put; break;
                case KvRequest.OpOneofCase.Get: message.Get = request.Get; break;
                case KvRequest.OpOneofCase.Delete: message.Delete = request.Delete; break;
                case KvRequest.OpOneofCase.Add: message.Add = request.Add; break;
                case KvRequest.OpOneofCase.Extend: message.Extend = request.Extend; break;
                case KvRequest.OpOneofCase.Scan: message.Scan = request.Scan; break;
                case KvRequest.OpOneofCase.Watch: message.Watch = request.Watch; break;
                case KvRequest.OpOneofCase.Lease: message.Lease = request.Lease; break;
                case KvRequest.OpOneofCase.OpenSession:
                    message.OpenSession = request.OpenSession;
                    message.Key = key;
                    if (request.HasSessionPartition) message.SessionPartition = request.SessionPartition;
                    break;
            }

            return new LinkMessage { KvRequest = message };
        })
        {
            OnlyReads = effect == Effect.Harmless,
            WritesKey = request is { Put.Lease.Length: 0, Turn: null } or { Add: not null } or { Delete: not null } or { Extend: not null },
        };
    }

    /// <summary>Creates a grain call. Only its handler knows whether it has an effect.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="messageType">Selects the grain's handler.</param>
    /// <param name="message">The serialized message.</param>
    /// <param name="from">The calling grain, if any.</param>
    /// <param name="chain">The turns that wait for the call, outermost first.</param>
    /// <param name="add">Adds fields to the envelope of each attempt.</param>
    public static PartitionRequest Of(
        string kind,
        string identity,
        string messageType,
        Google.Protobuf.ByteString message,
        GrainRef? from = null,
        IReadOnlyList<TurnRef>? chain = null,
        Action<GrainCall>? add = null) => new(identity, EffectOf(messageType), session =>
        {
            var call = new GrainCall { Session = session, MessageType = messageType, Message = message, Caller = from };
            call.Chain.Capacity = chain?.Count ?? 0;
            for (var i = 0; i < chain?.Count; i++) call.Chain.Add(chain[i]);
            add?.Invoke(call);
            return new LinkMessage { GrainRequest = new CallGrain { Kind = kind, Identity = identity, Call = call } };
        })
        {
            GrainKind = kind,
        };

    /// <summary>A reader that waits at a topic takes no sequence number, because it would stall its session's window.</summary>
    static Effect EffectOf(string messageType) => messageType == TopicWait.Descriptor.FullName ? Effect.Harmless : Effect.Once;

    /// <summary>
    /// Returns the same grain call with an idempotency key. A retry by any caller, on any node, gets the first response.
    /// </summary>
    /// <param name="idempotencyKey">The key, which may be bound to a caller.</param>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="round">A random number that only the attempts of this call share.</param>
    internal PartitionRequest Named(string idempotencyKey, string kind, string identity, ulong round)
    {
        var reference = SessionOf(idempotencyKey, kind, identity);
        return this with
        {
            Effect = Effect.Numbered,
            Build = _ =>
            {
                var message = Build(reference.Clone());
                CallSignature.Detach(message.GrainRequest.Call);
                // The call may be a retry, and its reply must be stored even if it changes nothing.
                (message.GrainRequest.Call.Repeated, message.GrainRequest.Call.UsesNumber) = (true, true);
                message.GrainRequest.Call.Round = round;
                return message;
            },
        };
    }

    /// <summary>Returns the same grain call for a new session. Its handler keeps the ID that it had in the first one.</summary>
    internal PartitionRequest FirstSentIn(SessionRef expired, bool mayHaveRun) => this with
    {
        Build = session =>
        {
            var message = Build(session);
            message.GrainRequest.Call.FirstSession ??= expired;
            message.GrainRequest.Call.MayHaveRun |= mayHaveRun;
            return message;
        },
    };

    /// <summary>Returns the session reference that stands for the idempotency key of a request to a grain.</summary>
    internal static SessionRef SessionOf(string idempotencyKey, string kind, string identity)
    {
        // The leading newline distinguishes it from the idempotency keys of key requests. Neither the key nor the kind contains one.
        var name = $"\n{BoundKey.KeyOf(idempotencyKey)}\n{kind}/{identity}";
        // Duplicates in flight are detected by these numbers. A node without idempotency keys rejects them, because no such session exists.
        var reference = new SessionRef { SessionId = (StableHash.Of(name) >> 1) | 1, Sequence = 1, LowestPending = 1, IdempotencyKey = name };
        reference.Principal = BoundKey.PrincipalOf(idempotencyKey);
        return reference;
    }
}

/// <summary>Describes what an attempt may have done, and what makes a retry safe.</summary>
enum Effect
{
    /// <summary>A read. Any replica can serve it, and a lost attempt has no effect.</summary>
    None,

    /// <summary>A request that is safe to execute twice.</summary>
    Harmless,

    /// <summary>A request that must take effect once. A partition recognizes its retries by their session, and a member gets no retry.</summary>
    Once,

    /// <summary>A request that must take effect once, with a sequence number or an idempotency key that the caller provided.</summary>
    Numbered,
}
