using System.Collections.Concurrent;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Execution;

/// <summary>Decides which waiting calls of an activation may share a commit. It runs in the mailbox.</summary>
readonly struct BatchRules(CallDispatcher calls)
{
    /// <summary>The number of waiting calls from which the dashboard shows why they are not batched.</summary>
    const int BusyQueue = 4;

    static readonly ConcurrentDictionary<Type, string?> FilterObstacles = new();

    ReplicatedGrain Grain => calls.Turns.Grain;

    ExecutionServices Services => calls.Services;

    /// <summary>Returns the calls at the front of the queue that may run as a batch.</summary>
    public List<Invocation> Select(int atMost)
    {
        var nowMs = Services.NowMs;
        var common = ObstacleOfGrain(nowMs);
        var group = new List<Invocation>();
        foreach (var waiter in calls.Scheduler.Queue.Take(atMost))
        {
            if (waiter is not Invocation { Mode: CallMode.Turn } call || call.HasExpired(nowMs)) break;
            if ((common ?? ObstacleOf(call)) is { } obstacle)
            {
                if (group.Count == 0) Report(call, obstacle);
                break;
            }

            if (calls.Transfers.Admit(call) is not null) break;
            group.Add(call);
        }

        return group;
    }

    public bool Allows(Invocation call) => (ObstacleOfGrain(Services.NowMs) ?? ObstacleOf(call)) is null;

    /// <summary>Records why a call of a busy grain commits alone. An in-memory grain or a worker has no commits to share.</summary>
    public void Report(Invocation call, string obstacle)
    {
        if (calls.Scheduler.Waiting < BusyQueue || Grain.Form != GrainForm.Durable) return;
        Services.StatisticsOf?.Invoke(Grain.Kind).Unbatched.Record(Grain.Identity, call.Handler.Key, obstacle);
    }

    string? ObstacleOfGrain(long nowMs)
    {
        if (!Grain.Options.GroupCommit) return "its kind has GroupCommit = false";
        if (calls.Commits.Log.Batches is null) return "the grain is not durable";
        if (Services.BatchExclusions.IsPaused(calls.Activation, nowMs)) return "a recent batch was rejected";
        return Grain.Filters.Select(filter => FilterObstacles.GetOrAdd(filter.GetType(), ObstacleOfFilter)).FirstOrDefault(text => text is not null);
    }

    string? ObstacleOf(Invocation call)
    {
        var handler = call.Handler;
        if (call.Request.Origin is not (CallOrigin.Call or CallOrigin.KeyedCall or CallOrigin.OneWay or CallOrigin.Message))
            return "a reminder, a timer or a plain actor message has called it";
        if (handler.Shape is { IsStream: true }) return "it is a stream";
        // The runtime cannot hold back a handler's own HTTP or database request, so by default such a handler starts on committed state.
        if (handler.MayAwait && !handler.Traits.HasGroupCommit && !Grain.Methods.Traits.HasGroupCommit) return "it can await and lacks [GroupCommit]";
        if (Services.Crashes.IsSuspect(call.Retried?.Work)) return "a crash has interrupted the call";
        if (call.IsDuplicate) return "the call is a duplicate";
        return Services.BatchExclusions.IsExcluded(Grain.Kind, handler.Key) ? "it has blocked on a call of its own" : null;
    }

    static string? ObstacleOfFilter(Type filter)
    {
        var map = filter.GetInterfaceMap(typeof(IIncomingGrainFilter));
        var invoke = map.TargetMethods[Array.FindIndex(map.InterfaceMethods, method => method.Name == nameof(IIncomingGrainFilter.InvokeAsync))];
        var mayBatch = MethodTraits.Read(invoke, filter).HasGroupCommit || SynchronousMethods.AwaitsOnlyNext(invoke);
        return mayBatch ? null : $"the filter {filter.Name} can await and lacks [GroupCommit]";
    }
}
