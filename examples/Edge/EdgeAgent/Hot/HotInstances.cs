using EdgeAgent.Wasm;

namespace EdgeAgent.Hot;

/// <summary>The instance pool for all functions. Creates and disposes instances as <see cref="HotSet{TKey, TInstance}"/> decides.</summary>
public sealed class HotInstances : IDisposable
{
    readonly Lock _gate = new();
    readonly HotSet<ServedFunction, FunctionInstance> _set;
    readonly WasmHost _host;
    readonly TimeProvider _time;
    readonly ITimer _sweep;

    public HotInstances(WasmHost host, HotLimits limits, TimeProvider time)
    {
        (_host, Limits, _time, _set) = (host, limits, time, new HotSet<ServedFunction, FunctionInstance>(limits));
        var period = limits.IdleFor / 10;
        _sweep = time.CreateTimer(_ => Sweep(), null, period, period);
    }

    public HotLimits Limits { get; }

    public int Count
    {
        get
        {
            lock (_gate) return _set.Count;
        }
    }

    /// <summary>Returns an idle instance or creates one. The caller must release it with <see cref="Return"/> or <see cref="Destroy"/>.</summary>
    /// <exception cref="FunctionException">The module cannot start.</exception>
    public FunctionInstance Take(ServedFunction function)
    {
        lock (_gate)
        {
            if (_set.TryTake(function, out var instance)) return instance!;
            _set.Add(function);
        }

        try
        {
            return new FunctionInstance(_host, function.Module, function.Version);
        }
        catch
        {
            Forget(function);
            throw;
        }
    }

    public void Return(ServedFunction function, FunctionInstance instance)
    {
        IReadOnlyList<FunctionInstance> gone = [];
        lock (_gate)
        {
            _set.Return(function, instance, instance.MemoryBytes, _time.GetUtcNow());
            if (function.IsRetired) gone = _set.Clear(function);
            else if (_set.IdleBytes > Limits.Bytes * HotLimits.FullAt) gone = _set.Sweep(_time.GetUtcNow());
        }

        foreach (var one in gone) one.Dispose();
    }

    /// <summary>Disposes an instance whose call was aborted, because its state is not safe to reuse.</summary>
    public void Destroy(ServedFunction function, FunctionInstance instance)
    {
        instance.Dispose();
        Forget(function);
    }

    /// <summary>Disposes the function's idle instances now, and its running instances when their calls complete.</summary>
    public void Retire(ServedFunction function)
    {
        IReadOnlyList<FunctionInstance> gone;
        lock (_gate)
        {
            function.IsRetired = true;
            gone = _set.Clear(function);
        }

        foreach (var instance in gone) instance.Dispose();
    }

    public void Dispose() => _sweep.Dispose();

    void Forget(ServedFunction function)
    {
        lock (_gate) _set.Drop(function);
    }

    void Sweep()
    {
        IReadOnlyList<FunctionInstance> gone;
        lock (_gate) gone = _set.Sweep(_time.GetUtcNow());
        foreach (var instance in gone) instance.Dispose();
    }
}
