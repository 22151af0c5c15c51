namespace ActorCluster.Grains.Execution;

/// <summary>
/// The calls within one turn: its callbacks, or the calls of a transaction. They nest like local method calls.
/// Invariant: only a descendant of the innermost writing call can start, so siblings wait for each other.
/// </summary>
/// <param name="root">The call that began the turn, or null for a transaction.</param>
/// <param name="options">The options of the grain's kind.</param>
sealed class CallStack(Invocation? root, GrainKindOptions options)
{
    readonly List<Frame> _frames = [new Frame(root)];

    /// <summary>The running calls by the number of their turn. A call that does not exclude its siblings shares its parent's frame.</summary>
    readonly Dictionary<ulong, (Invocation Call, Frame Frame)> _running = [];

    /// <summary>Gets all calls that have left their queue, including those that have ended.</summary>
    public List<Invocation> Members { get; } = [];

    public int WaitingCount => _frames.Sum(frame => frame.Waiting.Count);

    public IEnumerable<Invocation> Waiting => _frames.SelectMany(frame => frame.Waiting).Cast<Invocation>();

    /// <summary>Gets the call that all waiting calls wait for.</summary>
    public Invocation? Innermost => _frames[^1].Call;

    /// <summary>Returns whether a number is that of a call in this turn whose handler has not returned.</summary>
    public bool IsRunning(ulong? turn) => FrameOf(turn) is not null;

    /// <summary>Returns the waiting calls that cannot start before a running call has ended.</summary>
    public IEnumerable<Invocation> BlockedBy(ulong turn) =>
        _frames.TakeWhile(frame => frame != FrameOf(turn)).SelectMany(frame => frame.Waiting).Cast<Invocation>();

    /// <summary>Queues a call below the running call that waits for it, or below the root if there is none.</summary>
    public void Add(Invocation call, ulong? parent) => call.Position = (FrameOf(parent) ?? _frames[0]).Waiting.AddLast(call);

    /// <summary>Takes the next call that may start. The caller rejects it or passes it to <see cref="Start"/>.</summary>
    public Invocation? TakeNext()
    {
        while (_frames[^1] is { Waiting.Count: 0, HasEnded: true }) _frames.RemoveAt(_frames.Count - 1);
        var queue = _frames[^1].Waiting;
        if (queue.First?.Value is not Invocation next) return null;
        queue.RemoveFirst();
        next.Position = null;
        Members.Add(next);
        return next;
    }

    public void Start(Invocation call)
    {
        var onlyReads = call.Handler.IsLongPoll || (call.Handler.IsReadOnly && !options.ExclusiveReads);
        var interleaves = options.Callbacks == CallbackMode.Interleaved && Innermost is not null;
        if (!onlyReads && !interleaves) _frames.Add(new Frame(call));
        _running.Add(call.Turn.Number, (call, _frames[^1]));
    }

    /// <summary>Notes that a call has replied, and returns false if it was not running within this turn.</summary>
    public bool End(Invocation call)
    {
        if (!call.IsPrepared || !_running.Remove(call.Turn.Number, out var running)) return false;
        if (running.Frame.Call == call) running.Frame.HasEnded = true;
        return true;
    }

    Frame? FrameOf(ulong? turn)
    {
        if (turn is not { } number) return null;
        if (root?.Turn.Number == number) return root.Turn.IsRunning ? _frames[0] : null;
        var isRunning = _running.TryGetValue(number, out var running) && running.Call.Turn.IsRunning && !running.Frame.HasEnded;
        return isRunning ? running.Frame : null;
    }

    sealed class Frame(Invocation? call)
    {
        public Invocation? Call => call;

        public LinkedList<Waiter> Waiting { get; } = [];

        public bool HasEnded { get; set; }
    }
}
