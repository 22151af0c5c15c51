using System.Reflection;
using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>Creates the grain instance of an activation and provides the services that its code may use.</summary>
sealed class GrainInstanceFactory(NodeContext node, ExecutionServices execution, GrainKinds kinds, GrainClient client, ShardEnvironment topics)
{
    readonly EffectsScope _effects = new(identity => PartitionOf(node, identity))
    {
        ClusterId = () => node.State.Members.ClusterId,
        AllowsRepeatedCalls = node.Options.AllowRepeatedCalls,
        ReserveRows = execution.HeldRows.Reserve,
    };

    /// <summary>
    /// Creates the grain outside the caller's mailbox, because its constructor, the migration and the deserializer are application code, which may
    /// block.
    /// </summary>
    /// <param name="activation">The activation.</param>
    /// <param name="stored">The grain's committed state.</param>
    /// <param name="root">The root of the grain's partition, which becomes part of its turn ids.</param>
    /// <returns>The object that runs the grain's turns, or the failure that prevented its creation.</returns>
    public async Task<(GrainTurns? Turns, Failure? Failure)> MakeAsync(Activation activation, StoredGrain stored, uint root)
    {
        var crashes = execution.Crashes;
        var construction = RetriedWork.OfActivation(activation, RetriedWork.Construction);
        var rejection = crashes.Check(construction, call: null, ErrorCode.ActivationFailed)
            ?? crashes.Check(RetriedWork.OfActivation(activation, RetriedWork.ActivationHook), call: null, ErrorCode.ActivationFailed);
        if (rejection is not null) return (null, rejection);

        var made = new TaskCompletionSource<(GrainTurns? Turns, Failure? Failure)>();
        var hasStarted = false;
        var limit = node.Options.ActivationTimeout + node.Options.HandlerGrace;
        var timeout = node.Deadlines.After(limit).UnsafeRegister(_ => TimedOut(), null);
        node.Scheduler.Schedule(() =>
        {
            // Calls to new grains wait here, and may find the threads idle afterward.
            execution.Starts.CloseIfBehind();
            if (made.Task.IsCompleted) return;
            Volatile.Write(ref hasStarted, true);
            var running = crashes.Begin(construction);
            var result = Make(activation, stored, root);
            running.End(hasFinished: true);
            if (!made.TrySetResult(result)) Discard(result.Turns?.Grain);
        });
        var outcome = await made.Task.ConfigureAwait(false);
        timeout.Unregister();
        return outcome;

        void TimedOut()
        {
            var isStuck = Volatile.Read(ref hasStarted);
            var name = $"{activation.Kind}/{activation.Identity}";
            var failure = isStuck
                ? Failures.NotExecuted(
                    ErrorCode.ActivationFailed, $"{name} could not be activated: its constructor was stuck for {limit.TotalSeconds:0.#} s")
                : Failures.NotExecuted(ErrorCode.Overloaded, $"{name} could not be activated: other grains kept all threads of the node busy");
            if (made.TrySetResult((null, failure)) && isStuck) node.FaultLog.Stuck(activation.Kind, activation.Identity, "its constructor");
        }
    }

    /// <summary>Starts the actor of an activation, which reports its end to the actor of the context.</summary>
    public PID Spawn(IContext context, Activation activation, GrainTurns turns, IGrainLog log) =>
        context.System.Root.SpawnNamed(ReplicatedGrainActor.PropsOf(activation, turns, log, execution, context.Self), activation.Address.Id);

    /// <summary>Disposes the services of a grain that never gets an activation.</summary>
    public static void Discard(ReplicatedGrain? grain) => _ = grain?.Lease?.DisposeAsync().AsTask();

    /// <summary>Only a stateless worker can run on a node without a partition map.</summary>
    static uint PartitionOf(NodeContext node, string identity) =>
        node.State.Map?.Find(identity).Root ?? throw new InvalidOperationException("a message cannot be sent before this node has joined a cluster");

    (GrainTurns? Turns, Failure? Failure) Make(Activation activation, StoredGrain stored, uint root)
    {
        var (kind, identity) = (activation.Kind, activation.Identity);
        var options = kinds.OptionsOf(kind);
        ReplicatedGrain? grain = null;
        try
        {
            grain = kinds.Make(kind);
            grain.Filters = kinds.FiltersOf(kind);
            if (grain is HubLogGrain) grain.Filters = [.. grain.Filters.Where(filter => Calls.BackplaneCalls.IsSingledOut(filter.Covers))];
            if (grain is IIncomingGrainFilter own && own.Covers(kind)) grain.Filters = [.. grain.Filters, own];
            grain.Client = client;
            grain.FaultLog = node.FaultLog;
            grain.SearchesCopies = node.Options.CompleteCopyCheck;
            grain.VerifiesGetters = node.Options.VerifiesGetters == true;
            grain.Scope = _effects;
            grain.LiveBudget = execution.LiveStates;
            grain.InterruptedUntilMs = (ulong)node.Time.GetUtcNow().ToUnixTimeMilliseconds();
            topics.Connect(grain, activation);
            // The activation is not rejected, because a stored grain, message or reminder may have this spelling. RequestReader rejects other calls.
            if (GrainKeys.IntendedIdentity(grain, identity) is { } intended) node.FaultLog.MisspelledKey(kind, identity, intended);
            activation.HasDeactivationWork = grain.Lease is not null || grain.Methods.Deactivate is not null;
            var read = options.Read(stored, grain);
            return (new GrainTurns(grain, kind, identity, activation.Epoch, read)
            {
                Partition = root,
                HasNewStateVersion = read.StateVersion != stored.StateVersion,
                IsMigrated = !ReferenceEquals(read.State, stored.State),
            }, null);
        }
        catch (Exception e)
        {
            // The application's constructor threw, or the stored state does not belong to this grain type.
            Discard(grain);
            node.FaultLog.Threw(kind, identity, "its activation", e);
            var failure = FailureOf(activation, e);
            failure.AwaitsDeployment |= stored.Version > 0 && stored.StateVersion > options.StateVersion;
            return (null, failure);
        }
    }

    /// <summary>Returns the failure for an activation that application code prevented.</summary>
    public static Failure FailureOf(Activation activation, Exception reason)
    {
        // A constructor that is invoked through a type parameter has its exception wrapped.
        if (reason is TargetInvocationException { InnerException: { } inner }) reason = inner;
        if (MemoryShortage.Caused(reason)) return MemoryShortage.FailureOf($"activate {activation.Kind}/{activation.Identity}");
        var text = $"{activation.Kind}/{activation.Identity} could not be activated: {reason.GetType().Name}: {reason.Message}";
        return Failures.NotExecuted(ErrorCode.ActivationFailed, text).CausedBy(reason);
    }
}
