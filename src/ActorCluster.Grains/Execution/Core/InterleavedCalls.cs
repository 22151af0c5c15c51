namespace ActorCluster.Grains.Execution;

/// <summary>The reentrant calls that are in progress in an activation. A suspended call holds nothing.</summary>
sealed class InterleavedCalls
{
    readonly Dictionary<ulong, Invocation> _calls = [];
    readonly LinkedList<Waiter> _ready = [];

    public IReadOnlyCollection<Invocation> Calls => _calls.Values;

    /// <summary>Gets the size of their arguments.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets the calls that have a segment to run, oldest first.</summary>
    public IEnumerable<Invocation> Ready => _ready.Cast<Invocation>();

    public bool HasReady => _ready.Count > 0;

    public Invocation? Find(ulong turn) => _calls.GetValueOrDefault(turn);

    public void Add(Invocation call)
    {
        _calls.Add(call.Turn.Number, call);
        Bytes += call.Request.Call?.Message.Length ?? 0;
    }

    public void Remove(Invocation call)
    {
        if (_calls.Remove(call.Turn.Number)) Bytes -= call.Request.Call?.Message.Length ?? 0;
    }

    public void MarkReady(Invocation call, bool atFront = false) => call.Position ??= atFront ? _ready.AddFirst(call) : _ready.AddLast(call);
}
