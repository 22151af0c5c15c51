using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Actors;

/// <summary>Keeps a planned change of its partition or node from running a call again or interrupting it, while that call awaits.</summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct PlannedTransfers(CallDispatcher calls)
{
    ExecutionServices Services => calls.Services;

    /// <summary>Returns whether a call must start at the next activation instead, because this one is about to end.</summary>
    public static bool Defers(GrainCall? call, Activation activation, IGrainLog log, ExecutionServices services)
    {
        // Nothing retries a plain actor message.
        if (call is not ({ Session: not null } or { Tick: not null })) return false;

        // In this order, no call starts between the end of a change and the end of its activation.
        return services.State.Handovers.Defers(activation.Partition, call.Chain, services.Time) || log.IsSuperseded;
    }

    public static Failure Deferral(Activation activation) => Replies.NotStarted(activation, "its partition is getting another leader");

    /// <summary>Has changes wait for a call that is about to start, if they could cause it to run again.</summary>
    /// <returns>The result of <see cref="Defer"/> for such a call, and otherwise null.</returns>
    public Failure? Admit(Invocation call)
    {
        if (!CanRepeat(call)) return null;

        // In this order, a change either sees the call or defers it.
        WaitFor(call);
        return Defer(call);
    }

    /// <summary>Returns the failure that sends a call to the next activation, or null.</summary>
    public Failure? Defer(Invocation call) =>
        Defers(call.Request.Call, calls.Activation, calls.Commits.Log, Services) ? Deferral(calls.Activation) : null;

    /// <summary>Has changes wait until a call has replied.</summary>
    public void WaitFor(Invocation call)
    {
        if (call.DelaysTransfers) return;
        call.DelaysTransfers = true;
        var activation = calls.Activation;
        Services.State.Handovers.Enter(call, new DrainedCall(activation.Partition, activation.Kind, activation.Identity, call.Method));
    }

    public void Release(Invocation call)
    {
        if (call.DelaysTransfers) Services.State.Handovers.Leave(call);
    }

    /// <summary>Returns whether a call that is not reentrant could await and then lose its turn. A survivor or a worker keeps it.</summary>
    bool CanRepeat(Invocation call) =>
        call is { Mode: CallMode.Turn, Handler: { MayAwait: true, IsReadOnly: false }, IsOwn: false }
        && calls is { Survivor: null, Turns.Grain.Options.Workers: 0 };
}
