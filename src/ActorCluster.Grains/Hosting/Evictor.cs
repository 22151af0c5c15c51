using ActorCluster.Protocol;
using Proto;

namespace ActorCluster.Grains.Actors;

/// <summary>Keeps the activations of one host actor within the node's limits. Except for <see cref="Request"/>, it runs in that actor.</summary>
sealed class Evictor : IDisposable
{
    /// <summary>The time between two rounds, in which the chosen activations end.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    readonly GrainHost.Shared _shared;
    readonly IRootContext _root;
    readonly PID _host;
    int _isRequested;

    public Evictor(GrainHost.Shared shared, IContext context)
    {
        _shared = shared;
        _root = context.System.Root;
        _host = context.Self;
        Memory.Exceeded += Request;
    }

    ActivationMemory Memory => _shared.Execution.Memory;

    /// <summary>Returns why a host with this many activations cannot take another one, or null. It also starts to make room.</summary>
    public Protocol.Failure? MakeRoom(int activations)
    {
        var max = _shared.Options.MaxActivations;
        if (activations < max && !Memory.IsFull) return null;
        Request();
        var limit = activations >= max
            ? $"{max} activations; retry later or raise MaxActivations"
            : $"{Memory.Limit} bytes for active grains; retry later or add memory";
        return Failures.NotExecuted(ErrorCode.Overloaded, $"node {_shared.NodeName} has reached its limit of {limit}");
    }

    /// <summary>Runs the round that a <see cref="Round"/> message asks for.</summary>
    public void Run(IReadOnlyCollection<Activation> activations, Action<Activation, Passivate> passivate)
    {
        // Two hosts share the memory, and each frees its part of the excess.
        var used = Math.Max(1, Memory.Used);
        var part = (double)activations.Sum(activation => (long)activation.Bytes) / used;
        var bytes = (long)(part * EvictionPolicy.Excess(used, Memory.Limit));
        var count = EvictionPolicy.Excess(activations.Count, _shared.Options.MaxActivations);
        var nowMs = _shared.NowMs;
        foreach (var activation in EvictionPolicy.Choose(activations.Where(MayEnd), count, bytes, nowMs))
        {
            activation.AskedToEndMs = nowMs;
            // A grain on another node has seen its last call later than its leader.
            var idleMs = (nowMs - activation.LastUsedMs) / (activation.PlacedOn is null ? 1 : 2);
            passivate(activation, new Passivate(idleMs, "it was least recently used, and other grains need room"));
        }

        // More activations take longer to sort and to stop.
        _shared.Execution.After(Pause * (1 + (activations.Count / 20_000)), () =>
        {
            Volatile.Write(ref _isRequested, 0);
            if (Memory.IsFull) Request();
        });
    }

    public void Dispose() => Memory.Exceeded -= Request;

    bool MayEnd(Activation activation) => !_shared.Hosts.OptionsOf(activation.Kind).IsSingleton;

    void Request()
    {
        if (Interlocked.Exchange(ref _isRequested, 1) == 0) _root.Send(_host, new Round());
    }

    public sealed class Round : IIgnoreDeadLetterLogging;
}
