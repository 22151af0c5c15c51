using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>Keeps a planned change of its partition or node from running a call again or interrupting it, while that call awaits.</summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct PlannedTransfers(CallDispatcher calls)
{
    ExecutionServices Services => calls.Services;

    /// <summary>Returns whether a call must start at the next activation instead, because this one is about to end.</summary>
    public static bool Defers(GrainCall? call, TimeSpan? declaredTimeout, Activation activation, IGrainLog log, ExecutionServices services)
    {
        if (call is not { IsRetriedBySender: true }) return false;

        // In this order, no call starts between the end of a change and the end of its activation.
        var gate = services.State.Handovers;
        return gate.Defers(activation.Partition, call.Chain, services.Time)
            || (gate.HasSlowMethods
                && gate.DefersSlow(activation.Partition, activation.Kind, call, PatienceOf(call, declaredTimeout, services), services.Time))
            || log.IsSuperseded;
    }

    public static Failure Deferral(Activation activation) => Replies.NotStarted(activation, "its partition is getting another leader");

    /// <summary>Has changes wait for a call that is about to start, if they could cause it to run again.</summary>
    /// <returns>The result of <see cref="Defer"/> for such a call, and otherwise null.</returns>
    public Failure? Admit(Invocation call)
    {
        if (call is not { Mode: CallMode.Turn, Handler: { MayAwait: true, IsReadOnly: false }, IsOwn: false }) return null;

        // A survivor or a worker keeps its turn until the node stops.
        if (calls is not { Survivor: null, Turns.Grain.Form: not GrainForm.Worker })
        {
            call.DelaysTransfers = true;
            Services.State.Handovers.EnterLocal(call, Describe(call));
            return null;
        }

        // In this order, a change either sees the call or defers it.
        WaitFor(call);
        return Defer(call);
    }

    /// <summary>Returns the failure that sends a call to the next activation, or null.</summary>
    public Failure? Defer(Invocation call) =>
        Defers(call.Request.Call, call.Handler.Traits.Timeout, calls.Activation, calls.Commits.Log, Services) ? Deferral(calls.Activation) : null;

    /// <summary>Has changes wait until a call has replied.</summary>
    public void WaitFor(Invocation call)
    {
        if (call.DelaysTransfers) return;
        call.DelaysTransfers = true;
        Services.State.Handovers.Enter(call, Describe(call));
    }

    public void Release(Invocation call)
    {
        if (call.DelaysTransfers) Services.State.Handovers.Leave(call);
    }

    /// <summary>Returns how much longer the outermost caller waits. A delivery is retried without limit.</summary>
    static TimeSpan PatienceOf(GrainCall call, TimeSpan? declaredTimeout, ExecutionServices services)
    {
        if (CallOrigins.Of(call).IsDelivery() || call.Nested is { IsOfDelivery: true }) return TimeSpan.MaxValue;
        return call.PatienceMs == 0 && declaredTimeout is { } timeout ? timeout : services.CallTimeouts.Of(call);
    }

    DrainedCall Describe(Invocation call) => new(calls.Activation.Partition, calls.Activation.Kind, calls.Activation.Identity, call.Method);
}
