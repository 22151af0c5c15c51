using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>Something that is asked of a partition.</summary>
/// <param name="Key">Chooses the partition: the request's own key or identity, or any other that lives there.</param>
/// <param name="Effect">What it may do.</param>
/// <param name="Build">Makes the message of an attempt, with the session's number of the request when it has one.</param>
public sealed record PartitionRequest(string Key, Effect Effect, Func<SessionRef?, LinkMessage> Build)
{
    /// <summary>The partition that is meant, whatever the key says; null: the key chooses it.</summary>
    public uint? Partition { get; init; }

    /// <summary>How long a node may take to answer, where that waits for something to happen; null: as long as the caller's options say.</summary>
    public TimeSpan? AttemptTimeout { get; init; }

    /// <summary>
    /// The requests that remove the reason of a refusal; null: none do. After them this one is repeated under the same number, for an attempt of
    /// unknown end may arrive when the reason is gone.
    /// </summary>
    public Func<Failure, IEnumerable<PartitionRequest>?>? Remedy { get; init; }

    /// <summary>When its caller gives up, as a timestamp of the process's time; null: not known.</summary>
    internal long? Ends { get; init; }

    /// <summary>A request for a key. A write without a session of its own gets one of the caller's process.</summary>
    public static PartitionRequest Of(string key, KvRequest request)
    {
        var effect = request.OpCase switch
        {
            KvRequest.OpOneofCase.Get => Effect.None,
            // A session that is opened twice is one that nobody uses, and ends by itself. Only leaders know what has just happened, and which keys' time is over.
            KvRequest.OpOneofCase.OpenSession or KvRequest.OpOneofCase.Scan or KvRequest.OpOneofCase.Watch => Effect.Harmless,
            KvRequest.OpOneofCase.Lease when request.Lease.HasLook || request.Lease.Sift is not null => Effect.Harmless,
            _ => request.Session is null && request.IdempotencyKey.Length == 0 ? Effect.Once : Effect.Numbered,
        };
        return new PartitionRequest(key, effect, session =>
        {
            var message = new KvRequest { Session = session ?? request.Session, IdempotencyKey = request.IdempotencyKey, Turn = request.Turn?.Clone() };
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
        });
    }

    /// <summary>A call of a grain. Only its handler knows whether it has an effect.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="messageType">Which of its handlers is meant.</param>
    /// <param name="message">What the handler reads.</param>
    /// <param name="from">The grain that calls, if one does.</param>
    /// <param name="chain">The turns that wait for the call, the outermost first.</param>
    /// <param name="add">Adds to the envelope of each attempt.</param>
    public static PartitionRequest Of(
        string kind,
        string identity,
        string messageType,
        Google.Protobuf.ByteString message,
        GrainRef? from = null,
        IReadOnlyList<TurnRef>? chain = null,
        Action<GrainCall>? add = null) =>
        new(identity, EffectOf(messageType), session =>
        {
            var call = new GrainCall { Session = session, MessageType = messageType, Message = message, Caller = from, Chain = { chain ?? [] } };
            add?.Invoke(call);
            return new LinkMessage { GrainRequest = new CallGrain { Kind = kind, Identity = identity, Call = call } };
        });

    /// <summary>A reader that waits at a topic takes no number: its session's window would stand still meanwhile.</summary>
    static Effect EffectOf(string messageType) => messageType == TopicWait.Descriptor.FullName ? Effect.Harmless : Effect.Once;

    /// <summary>
    /// The same call of a grain under a name that its caller gave it: whoever repeats it, at whichever node, gets the first answer.
    /// </summary>
    /// <param name="idempotencyKey">The name.</param>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    internal PartitionRequest Named(string idempotencyKey, string kind, string identity)
    {
        // It begins with a line end, as nothing does that is about a key; neither name has one.
        var name = $"\n{idempotencyKey}\n{kind}/{identity}";
        // Which calls under way are the same one is told by their numbers, and a node that does not know names refuses numbers of no session.
        var reference = new SessionRef { SessionId = (StableHash.Of(name) >> 1) | 1, Sequence = 1, LowestPending = 1, IdempotencyKey = name };
        return this with
        {
            Effect = Effect.Numbered,
            Build = _ =>
            {
                var message = Build(reference);
                // It may be a repeat, and what it is answered must stay the answer, also when it changes nothing.
                (message.GrainRequest.Call.Repeated, message.GrainRequest.Call.UsesNumber) = (true, true);
                return message;
            },
        };
    }
}

/// <summary>What an attempt may have done, and what makes a repeat safe.</summary>
public enum Effect
{
    /// <summary>A read: every replica can answer it, and a lost attempt did nothing.</summary>
    None,

    /// <summary>It changes something that may be changed twice.</summary>
    Harmless,

    /// <summary>It is to have its effect once: it goes under a session of this process.</summary>
    Once,

    /// <summary>The same, under a number or a key that the caller gave it.</summary>
    Numbered,
}
