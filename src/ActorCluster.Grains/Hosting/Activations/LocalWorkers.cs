using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>The pools of this node's stateless workers, each of which starts with its first call. This class is thread-safe.</summary>
sealed class LocalWorkers(ActorSystem system, NodeContext node, GrainKinds kinds, ExecutionServices execution, GrainInstanceFactory factory)
    : IAsyncDisposable
{
    readonly ConcurrentDictionary<string, Lazy<PID>> _pools = new(StringComparer.Ordinal);
    int _count;

    /// <summary>Gets the number of workers in all pools. An idle worker ends like any other activation.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Returns whether a kind has stateless workers, whose calls run on the calling node.</summary>
    public bool Has(string kind) => kinds.OptionsOf(kind).IsWorker;

    /// <summary>Executes one attempt of a call on this node's stateless workers.</summary>
    public async ValueTask<GrainReply> CallAsync(CallGrain request, CancellationToken cancellation)
    {
        CallScope.Leave();
        var call = new WorkerPool.Call(request.Identity, request.Call, cancellation);
        system.Root.Send(_pools.GetOrAdd(request.Kind, static (kind, self) => new(() => self.SpawnPool(kind)), this).Value, call);
        var reply = await call.Reply.Task.ConfigureAwait(false);
        await node.Scheduler.YieldAsync();
        return reply;
    }

    PID SpawnPool(string kind)
    {
        var name = $"workers${kind}";
        var props = Props.FromProducer(() => new WorkerPool(kind, node, kinds, execution, factory)
        {
            CountChanged = change => Interlocked.Add(ref _count, change),
        });
        return system.Root.SpawnNamed(props.FailingTheNode(system, name), name);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var pool in _pools.Values) await system.Root.StopAsync(pool.Value);
    }
}
