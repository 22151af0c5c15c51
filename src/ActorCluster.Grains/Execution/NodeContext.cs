using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Keyspace;
using ActorCluster.Links;

namespace ActorCluster.Grains.Execution;

/// <summary>What the layers below grains provide on one node. It never changes, and gives access to no part of the grain engine.</summary>
sealed class NodeContext(KeyspaceState state, NodeLinks links, GrainOptions options, TimeProvider time, string name)
{
    readonly long _start = time.GetTimestamp();

    public KeyspaceState State => state;

    public NodeLinks Links => links;

    public GrainOptions Options => options;

    public TimeProvider Time => time;

    public string Name => name;

    /// <summary>Gets whether this is an application node, which has no replicas and is not a member.</summary>
    public bool IsApplication => ApplicationAddress.Is(state.Address);

    public DeadlineTokens Deadlines => links.Deadlines;

    public CodeScheduler Scheduler { get; init; } = CodeScheduler.ThreadPool;

    public HandlerLog FaultLog { get; } = new(Proto.Log.CreateLogger("ActorCluster.Grains"), time, name);

    /// <summary>Gets the node's monotonic time.</summary>
    public long NowMs => (long)time.GetElapsedTime(_start).TotalMilliseconds;

    public CallTimeouts CallTimeouts => new(options.RequestTimeout, time);

    public void After(TimeSpan delay, Action action) => _ = Task.Delay(delay, time)
        .ContinueWith(_ => action(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
