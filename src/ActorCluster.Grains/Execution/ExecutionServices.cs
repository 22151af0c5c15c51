using ActorCluster.Grains.InMemory;
using ActorCluster.Grains.Statistics;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <summary>What the activations of one node need to run their calls.</summary>
sealed class ExecutionServices(KeyspaceState state, DeadlineTokens deadlines, GrainOptions options, TimeProvider time, string nodeName)
{
    readonly long _start = time.GetTimestamp();

    public KeyspaceState State => state;

    public GrainOptions Options => options;

    public TimeProvider Time => time;

    public DeadlineTokens Deadlines => deadlines;

    /// <summary>Signals, by the clock of <see cref="NowMs"/>, that the deadlines of turns are near.</summary>
    public DeadlineTokens TurnDeadlines { get; } = new(time);

    public long NowMs => (long)time.GetElapsedTime(_start).TotalMilliseconds;

    public uint Capability => state.Members.Capability;

    public CallTimeouts CallTimeouts => new(options.RequestTimeout, time);

    public HandlerLog FaultLog { get; } = new(Proto.Log.CreateLogger("ActorCluster.Grains"), time, nodeName);

    public CallLog CallLog { get; } = new(Proto.Log.CreateLogger("ActorCluster.Grains"));

    public CrashGuard Crashes { get => field ?? throw NotStarted(); set; }

    public InMemoryRecords InMemoryRecords { get; } = new(() => (long)time.GetElapsedTime(0).TotalMilliseconds);

    public BatchExclusions BatchExclusions { get; } = new();

    public PendingDeactivations PendingDeactivations { get; } = new();

    public CodeScheduler Scheduler { get; set; } = CodeScheduler.ThreadPool;

    /// <summary>Replaces a turn's blocking wait for the next leader of its rows, which the one thread of a simulation cannot perform.</summary>
    public Func<Activation, ReadCollectionRows, PlacedReply?>? ReadFromAnyReplica { get; set; }

    /// <summary>Is called when a long poll has waited in vain, so that a unit test can skip ahead.</summary>
    public Action? WaitExpired { get; set; }

    public ActivationMemory Memory { get; set; } = new(long.MaxValue);

    public ITransactionParticipants Transactions { get => field ?? throw NotStarted(); set; }

    public WaitForGraph WaitForGraph { get => field ?? throw NotStarted(); set; }

    public Func<string, KindStatistics>? StatisticsOf { get; set; }

    /// <summary>Gets or sets the application's version in UTF-8, which the grains that it changes record.</summary>
    public ByteString ApplicationVersion { get; set; } = ByteString.Empty;

    /// <summary>Returns the name of a writer for a log entry, or nothing while some members would not store it.</summary>
    public ByteString Stamp(string writer) => Capability >= Capabilities.GrainChanges ? ByteString.CopyFromUtf8(writer) : ByteString.Empty;

    /// <summary>Returns whether a restore holds the deliveries of a grain. It holds all partitions, so any replica can answer that.</summary>
    public bool AreEffectsHeld(string identity) =>
        ((state.Map is { } map ? state.Replica(map.Find(identity).Group) : null) ?? state.Replicas.FirstOrDefault())
            ?.Part<GrainStatePart>().AreEffectsHeld == true;

    public void After(TimeSpan delay, Action action) => _ = Task.Delay(delay, time)
        .ContinueWith(_ => action(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    static InvalidOperationException NotStarted() => new("The grain features of this node have not been started.");
}
