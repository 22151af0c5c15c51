using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>What the activations of one node need to run their calls.</summary>
sealed class ExecutionServices(NodeContext node)
{
    volatile bool _areEffectsHeldByStorage;

    public KeyspaceState State { get; } = node.State;

    public GrainOptions Options { get; } = node.Options;

    public TimeProvider Time { get; } = node.Time;

    public DeadlineTokens Deadlines { get; } = node.Deadlines;

    /// <summary>Signals, by the clock of <see cref="NowMs"/>, that the deadlines of turns are near.</summary>
    public DeadlineTokens TurnDeadlines { get; } = new(node.Time);

    public long NowMs => node.NowMs;

    public CallTimeouts CallTimeouts => node.CallTimeouts;

    public HandlerLog FaultLog => node.FaultLog;

    public CallLog CallLog { get; } = new(Proto.Log.CreateLogger("ActorCluster.Grains"));

    public required CrashGuard Crashes { get; init; }

    public InMemoryRecords InMemoryRecords { get; } = new(() => (long)node.Time.GetElapsedTime(0).TotalMilliseconds);

    public LiveStateBudget LiveStates { get; } = new(LiveStateBudget.DefaultBytes, node.Time);

    /// <summary>Gets the budget of all <see cref="KeptReplies"/>. It is separate, because a state costs more to get again than a reply.</summary>
    public LiveStateBudget ReplyBudget { get; } = new(LiveStateBudget.DefaultBytes, node.Time);

    public BatchExclusions BatchExclusions { get; } = new();

    public StartGate Starts { get; } = new(node);

    public PendingDeactivations PendingDeactivations { get; } = new();

    public CodeScheduler Scheduler { get; } = node.Scheduler;

    /// <summary>Replaces the blocking read of collection rows from a leader, which the one thread of a simulation cannot wait for.</summary>
    public Func<string, PlacedGrain, PlacedReply>? ReadRemoteRows { get; set; }

    /// <summary>Replaces a turn's blocking wait for the next leader of its rows, which the one thread of a simulation cannot perform.</summary>
    public Func<Activation, ReadCollectionRows, PlacedReply?>? ReadFromAnyReplica { get; set; }

    /// <summary>Is called when a long poll has waited in vain, so that a unit test can skip ahead.</summary>
    public Action? WaitExpired { get; set; }

    public required ActivationMemory Memory { get; init; }

    public HeldRows HeldRows { get; init; } = new(long.MaxValue);

    /// <summary>Gets or sets the node's transactions. They call grains, so they are created later, but before any request is served.</summary>
    public ITransactionParticipants Transactions { get => field ?? throw new InvalidOperationException("The node has not started."); set; }

    public required WaitForGraph WaitForGraph { get; init; }

    public Func<string, KindStatistics>? StatisticsOf { get; init; }

    /// <summary>Gets the application's version in UTF-8, which the grains that it changes record.</summary>
    public ByteString ApplicationVersion { get; init; } = ByteString.Empty;

    /// <summary>Gets or sets whether a restore holds the deliveries, as the storage nodes have last reported to an application node.</summary>
    public bool AreEffectsHeldByStorage { get => _areEffectsHeldByStorage; set => _areEffectsHeldByStorage = value; }

    /// <summary>Returns whether a restore holds the deliveries of a grain. It holds all partitions, so any replica can answer that.</summary>
    public bool AreEffectsHeld(string identity) =>
        ((State.Map is { } map ? State.Replica(map.Find(identity).Group) : null) ?? State.Replicas.FirstOrDefault())
            ?.Part<GrainStatePart>().AreEffectsHeld ?? AreEffectsHeldByStorage;

    public void After(TimeSpan delay, Action action) => node.After(delay, action);
}
