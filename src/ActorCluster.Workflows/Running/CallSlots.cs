namespace ActorCluster.Workflows;

/// <summary>
/// Limits the concurrent calls that have the same name. They may all use one grain, where they would time out, whereas they wait here without a
/// deadline. This class is thread-safe.
/// </summary>
sealed class CallSlots(int capacity)
{
    readonly Lock _gate = new();

    /// <summary>The slots of each name that is in use, and the number of calls that hold or await them.</summary>
    readonly Dictionary<(string Workflow, string Call), (Slots Slots, int Calls)> _names = [];

    public int Waiting
    {
        get
        {
            lock (_gate) return _names.Values.Sum(name => name.Slots.Waiting);
        }
    }

    public async ValueTask<IDisposable> AcquireAsync(string workflow, string call, CancellationToken ct)
    {
        var name = (workflow, call);
        try
        {
            return new Slot(this, name, await Join(name).AcquireAsync(workflow, ct));
        }
        catch (OperationCanceledException)
        {
            Leave(name);
            throw;
        }
    }

    Slots Join((string, string) name)
    {
        lock (_gate)
        {
            var (slots, calls) = _names.TryGetValue(name, out var used) ? used : (new Slots(capacity), 0);
            _names[name] = (slots, calls + 1);
            return slots;
        }
    }

    void Leave((string, string) name)
    {
        lock (_gate)
        {
            var (slots, calls) = _names[name];
            if (calls == 1) _names.Remove(name);
            else _names[name] = (slots, calls - 1);
        }
    }

    sealed class Slot(CallSlots owner, (string, string) name, IDisposable held) : IDisposable
    {
        public void Dispose()
        {
            held.Dispose();
            owner.Leave(name);
        }
    }
}
