using ActorCluster.Simulation.Grains;

namespace ActorCluster.Simulation.Applications;

/// <summary>The application nodes of a run. Each has a numbered slot, which holds one process at a time.</summary>
/// <param name="run">The run.</param>
/// <param name="slots">The number of slots.</param>
/// <param name="firstEndpoint">The network endpoint of slot 0.</param>
/// <param name="start">Creates the runtime of a slot's new process.</param>
sealed class SimApplications(GrainRun run, int slots, int firstEndpoint, Func<int, SimApplication, GrainNode> start)
{
    /// <summary>As much as a real node has with the default shutdown timeout.</summary>
    static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);

    readonly SimApplication?[] _slots = new SimApplication?[slots];
    readonly Dictionary<string, SimApplication> _byAddress = new(StringComparer.Ordinal);
    readonly HashSet<string> _closed = new(StringComparer.Ordinal);

    public int Slots => slots;

    public IEnumerable<SimApplication> Running => _slots.OfType<SimApplication>();

    /// <summary>Gets or sets whether the end of all faults starts a process in each empty slot.</summary>
    public bool FillsSlots { get; set; } = true;

    /// <summary>Gets whether each process is attached to all storage nodes, and they list no other.</summary>
    public bool IsSettled => slots == 0 || (Running.All(process => process is { IsStopping: false, Node.IsAttachedToAll: true })
        && run.Nodes.All(node => run.Running(node)?.AttachedNodes == _byAddress.Count));

    public SimApplication? this[int slot] => _slots[slot];

    public SimApplication? Find(string address) => _byAddress.GetValueOrDefault(address);

    /// <summary>Returns whether the connections of a process have ended before its attachments.</summary>
    public bool IsClosed(string address) => _closed.Contains(address);

    /// <summary>Starts a process, unless the slot has one.</summary>
    public void Start(int slot)
    {
        if (_slots[slot] is not null) return;
        var process = _slots[slot] = new SimApplication(run.World, firstEndpoint + slot);
        process.Node = start(slot, process);
        _byAddress.Add(process.Node.Address, process);
        run.Coverage.Count("application node started");
    }

    /// <param name="slot">The slot.</param>
    /// <param name="closesConnections">Whether the storage nodes notice it immediately, as they do unless the machine is gone too.</param>
    /// <param name="lagMicros">How long the attachments outlast the connections, as they do on a busy storage node.</param>
    public void Kill(int slot, bool closesConnections = true, long lagMicros = 0)
    {
        if (_slots[slot] is not { } process) return;
        var address = process.Node.Address;
        _slots[slot] = null;
        _byAddress.Remove(address);
        process.End();
        if (lagMicros > 0) _closed.Add(address);
        foreach (var node in closesConnections ? run.Nodes : []) node.After(lagMicros, () => run.Running(node)!.Disconnected(address));
    }

    /// <summary>Stops a process as SIGTERM does. The task does not complete if the process is killed first.</summary>
    public Task StopAsync(int slot)
    {
        if (_slots[slot] is not { IsStopping: false } process) return Task.CompletedTask;
        process.IsStopping = true;
        var stopped = new TaskCompletionSource();
        process.After(0, () => _ = DetachAsync());
        return stopped.Task;

        async Task DetachAsync()
        {
            await process.Node.DetachAsync(StopPatience).ConfigureAwait(false);
            process.After(0, () =>
            {
                Kill(slot);
                run.Coverage.Count("application node stopped");
                stopped.SetResult();
            });
        }
    }

    public void Heal()
    {
        foreach (var process in Running) process.Resume();
        for (var slot = 0; slot < slots && FillsSlots; slot++) Start(slot);
    }
}
