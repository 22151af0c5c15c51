using ActorCluster.Raft;

namespace ActorCluster.Grains.Model;

/// <summary>The lifecycle state of an activation.</summary>
enum ActivationState
{
    /// <summary>The activation's state is being read.</summary>
    Activating,

    /// <summary>The activation accepts messages.</summary>
    Active,

    /// <summary>The activation has ended. The next request gets a new activation with a higher epoch.</summary>
    Ended,
}

/// <summary>One activation of an identity on this node.</summary>
sealed class Activation(string kind, string identity, uint partition, Epoch epoch, long nowMs)
{
    public string Kind => kind;

    public string Identity => identity;

    public uint Partition => partition;

    public Epoch Epoch => epoch;

    public GrainAddress Address => new(kind, identity, epoch);

    public ActivationState State { get; internal set; }

    /// <summary>The actor of a replicated grain, once it is active.</summary>
    internal Proto.PID? Pid { get; set; }

    /// <summary>The same actor, from its start to its end, if it runs the grain's code.</summary>
    internal IActivationInbox? Inbox { get; set; }

    /// <summary>The reason for the deactivation. It is set before the activation is stopped.</summary>
    internal DeactivationReason Reason { get; set; } = DeactivationReason.Failed;

    /// <summary>Whether the activation has work to run after it is deactivated.</summary>
    internal bool HasDeactivationWork { get; set; }

    /// <summary>
    /// The name of the remote node that hosts the activation and commits through this node. It is empty while that node is being chosen, and null for
    /// a local activation.
    /// </summary>
    internal string? PlacedOn { get; set; }

    /// <summary>The version of the application on the node of a remote activation, if it is known to differ from this node's.</summary>
    internal string? PlacedVersion { get; set; }

    /// <summary>The address of the member that runs a remote in-memory grain and takes its calls directly, or null.</summary>
    internal string? DirectAddress { get; set; }

    /// <summary>Whether it is a plain virtual actor.</summary>
    internal bool IsPlain { get; set; }

    /// <summary>Whether it is an in-memory grain that continues when its partition gets another leader, splits or merges.</summary>
    internal bool Survives { get; set; }

    /// <summary>Whether the activation is included in this node's count of loaded activations.</summary>
    internal bool IsCounted { get; set; }

    /// <summary>Whether the activation failed because of a fault in the runtime and must not continue.</summary>
    internal bool HasFailed { get; set; }

    /// <summary>How many application nodes have recently failed while they hosted this grain, by its leader's count.</summary>
    internal byte Crashes { get; set; }

    /// <summary>The time at which the activation began, on the same clock as <see cref="LastUsedMs"/>.</summary>
    internal long BeganMs { get; } = nowMs;

    /// <summary>The approximate memory of the activation on this node. Its actor writes it through <see cref="ActivationMemory"/>.</summary>
    internal int Bytes { get; set; }

    /// <summary>Whether many calls wait for it. Its actor writes this, and any thread may read it.</summary>
    internal bool HasLongQueue { get; set; }

    /// <summary>Whether a request of one of its calls has met overload since it was last idle. Any thread may use this.</summary>
    internal bool AwaitsOverloaded { get; set; }

    /// <summary>When its host last asked it to make room.</summary>
    internal long AskedToEndMs { get; set; }

    long _lastUsedMs = nowMs;

    /// <summary>
    /// Gets the time at which the activation was last looked up or used, in milliseconds. The activation's actor writes it while the table's actor
    /// reads it.
    /// </summary>
    public long LastUsedMs => Volatile.Read(ref _lastUsedMs);

    /// <summary>Records that the activation was just used.</summary>
    public void Used(long nowMs) => Volatile.Write(ref _lastUsedMs, nowMs);
}

/// <summary>
/// Tracks the activations of this node. It holds activations only for partitions that the node leads, at most one per identity, each with a higher
/// epoch than all earlier ones. The class is pure: time is an input, in monotonic milliseconds.
/// </summary>
/// <param name="capacity">The maximum number of activations on this node.</param>
sealed class ActivationTable(int capacity)
{
    readonly Dictionary<(string Kind, string Identity), Activation> _activations = [];
    readonly SortedDictionary<uint, Lead> _leads = [];

    public int Count => _activations.Count;

    public bool IsFull => _activations.Count >= capacity;

    public IEnumerable<Activation> All => _activations.Values;

    /// <summary>Records that this node leads a partition and has applied the first entry of its term, so it may activate grains.</summary>
    /// <returns>The activations from an earlier term of this node, which have now ended.</returns>
    public IReadOnlyList<Activation> Led(uint partition, uint generation, ulong term)
    {
        if (_leads.TryGetValue(partition, out var lead) && (lead.Generation, lead.Term) == (generation, term)) return [];
        var ended = Lost(partition);
        _leads[partition] = new Lead(generation, term);
        return ended;
    }

    /// <summary>Records that this node no longer leads a partition, and ends all activations of that partition.</summary>
    public IReadOnlyList<Activation> Lost(uint partition)
    {
        if (!_leads.Remove(partition)) return [];
        // Sort by epoch, so that the order in which they stop does not depend on hashing.
        Activation[] ended = [.. _activations.Values.Where(a => a.Partition == partition).OrderBy(a => a.Epoch)];
        foreach (var activation in ended) End(activation);
        return ended;
    }

    /// <summary>Returns the epoch of the partition's own virtual actor (kind <c>kv</c>), or null if this node does not lead the partition.</summary>
    public Epoch? LeaderEpoch(uint partition) => _leads.TryGetValue(partition, out var lead) ? new Epoch(lead.Generation, lead.Term, 1) : null;

    public Activation? Find(string kind, string identity) => _activations.GetValueOrDefault((kind, identity));

    /// <summary>Begins an activation. This node must lead the partition, the identity must not be active, and the table must not be full.</summary>
    public Activation Begin(string kind, string identity, uint partition, long nowMs)
    {
        Invariant.Check(!IsFull, $"at most {capacity} activations");
        var lead = _leads[partition];
        lead.Activations++;
        var activation = new Activation(kind, identity, partition, new Epoch(lead.Generation, lead.Term, lead.Activations), nowMs);
        Invariant.Check(_activations.TryAdd((kind, identity), activation), $"{kind}/{identity} has at most one activation");
        return activation;
    }

    /// <summary>Marks an activation as active after its state has been read. Returns false if it has ended in the meantime.</summary>
    public bool Activated(Activation activation)
    {
        if (activation.State != ActivationState.Activating) return false;
        activation.State = ActivationState.Active;
        return true;
    }

    /// <summary>Ends an activation. Returns false if it has already ended.</summary>
    public bool End(Activation activation)
    {
        if (activation.State == ActivationState.Ended) return false;
        activation.State = ActivationState.Ended;
        _activations.Remove((activation.Kind, activation.Identity));
        return true;
    }

    /// <summary>Returns the active activations that have been idle for at least the given time, longest idle first.</summary>
    public IReadOnlyList<Activation> IdleFor(long idleMs, long nowMs) =>
        [
            .. _activations.Values.Where(a => a.State == ActivationState.Active && nowMs - a.LastUsedMs >= idleMs).OrderBy(a => a.LastUsedMs).ThenBy(
                a => a.Epoch),
        ];

    sealed class Lead(uint generation, ulong term)
    {
        public uint Generation => generation;

        public ulong Term => term;

        /// <summary>The last activation number. Grains start at 2, because 1 is the partition's own virtual actor.</summary>
        public ulong Activations { get; set; } = 1;
    }
}
