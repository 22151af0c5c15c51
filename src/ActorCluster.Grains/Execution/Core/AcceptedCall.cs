namespace ActorCluster.Grains;

/// <summary>Identifies all attempts of one call: its session and sequence number, or its reminder and due time.</summary>
readonly record struct CallKey(ulong Session, ulong Sequence, string? Reminder, ulong Principal = 0);

/// <summary>A message that an activation has accepted and has not replied to yet.</summary>
class AcceptedCall(GrainRequest request, GrainHandler handler)
{
    public GrainRequest Request => request;

    public GrainHandler Handler => handler;

    /// <summary>Null when its retries cannot be recognized.</summary>
    public CallKey? Key => request switch
    {
        { Session: { } session } => new CallKey(session.SessionId, session.Sequence, null, session.Principal),
        { Call.Tick: { } tick } => new CallKey(0, tick.DueMs, tick.Name),
        _ => null,
    };

    /// <summary>Whether even read-only calls wait for it, as they do for <c>OnActivateAsync</c>.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>Whether it runs in segments, unless it joins a turn or a transaction.</summary>
    public bool Interleaves { get; set; }

    /// <summary>The turn that it is or belongs to; null while it waits.</summary>
    public Turn? Turn { get; private set; }

    /// <summary>The call that the turn began with: this one, or the one that waits for it.</summary>
    public AcceptedCall Outermost { get; private set; } = null!;

    /// <summary>The calls that joined its turn; null when there is none.</summary>
    public List<AcceptedCall>? Parts { get; private set; }

    /// <summary>Its position in the queue while it waits.</summary>
    public LinkedListNode<AcceptedCall>? Position { get; set; }

    /// <summary>Whether its handler has started.</summary>
    public virtual bool HasStarted => Turn is not null;

    /// <summary>Takes its turn away, because it must wait again.</summary>
    public virtual void Reset() => Turn = null;

    public void Begin(Turn turn, AcceptedCall? outermost)
    {
        (Turn, Outermost) = (turn, outermost ?? this);
        if (outermost is not null) (outermost.Parts ??= []).Add(this);
    }
}
