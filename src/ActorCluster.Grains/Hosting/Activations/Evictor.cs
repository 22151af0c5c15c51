using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>Keeps the activations of a node within its limits. Except for <see cref="Request"/>, it runs in the host actor.</summary>
sealed class Evictor : IDisposable
{
    /// <summary>The time between two rounds, in which the chosen activations end.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly ActivationMemory _memory;
    readonly IRootContext _root;
    readonly PID _host;
    int _isRequested;

    public Evictor(IContext context, NodeContext node, KindHosts hosts, ActivationMemory memory)
    {
        _node = node;
        _hosts = hosts;
        _memory = memory;
        _root = context.System.Root;
        _host = context.Self;
        memory.Exceeded += Request;
    }

    /// <summary>Returns why a node with this many activations cannot take another one, or null. It also starts to make room.</summary>
    public Protocol.Failure? MakeRoom(int activations)
    {
        var max = _node.Options.MaxActivations;
        if (activations < max && !_memory.IsFull) return null;
        Request();
        var limit = activations >= max
            ? $"{max} activations; retry later or raise MaxActivations"
            : $"{_memory.Limit} bytes for active grains; retry later or add memory";
        return Failures.NotExecuted(ErrorCode.Overloaded, $"node {_node.Name} has reached its limit of {limit}");
    }

    /// <summary>Runs the round that a <see cref="Round"/> message asks for.</summary>
    /// <param name="activations">The activations and the proxies of this node.</param>
    /// <param name="counted">How many of them count toward the limit of activations.</param>
    /// <param name="passivate">Asks an activation to end.</param>
    public void Run(IReadOnlyCollection<Activation> activations, int counted, Action<Activation, Passivate> passivate)
    {
        var bytes = EvictionPolicy.Excess(_memory.Used, _memory.Limit);
        var count = EvictionPolicy.Excess(counted, _node.Options.MaxActivations);
        var nowMs = _node.NowMs;
        foreach (var activation in EvictionPolicy.Choose(activations.Where(MayEnd), count, bytes, nowMs))
        {
            activation.AskedToEndMs = nowMs;

            // A grain on another node has seen its last call later than its leader.
            var idleMs = (nowMs - activation.LastUsedMs) / (activation.PlacedOn is null ? 1 : 2);
            passivate(activation, new Passivate(idleMs, "it was least recently used, and other grains need room"));
        }

        // More activations take longer to sort and to stop.
        _node.After(Pause * (1 + (activations.Count / 20_000)), () =>
        {
            Volatile.Write(ref _isRequested, 0);
            if (_memory.IsFull) Request();
        });
    }

    public void Dispose() => _memory.Exceeded -= Request;

    bool MayEnd(Activation activation) => !_hosts.OptionsOf(activation.Kind).IsSingleton && !_hosts.RunsUntilStopped(activation.Kind);

    void Request()
    {
        if (Interlocked.Exchange(ref _isRequested, 1) == 0) _root.Send(_host, new Round());
    }

    public sealed class Round : IIgnoreDeadLetterLogging;
}
