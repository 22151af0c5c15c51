using ActorCluster.Protocol;

namespace ActorCluster.Grains.Actors;

/// <summary>Keeps a planned transfer of leadership from running a call again or interrupting it, while that call awaits.</summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct PlannedTransfers(CallDispatcher calls)
{
    ExecutionServices Services => calls.Services;

    /// <summary>Has transfers wait for a call that is about to start, if they could cause it to run again.</summary>
    /// <returns>The result of <see cref="Defer"/> for such a call, and otherwise null.</returns>
    public Failure? Admit(Invocation call)
    {
        if (!CanRepeat(call)) return null;

        // In this order, a transfer either sees the call or defers it.
        WaitFor(call);
        return Defer(call);
    }

    /// <summary>Returns the failure that sends a call to the next leader, or null. The transfer may be waiting for a call with a chain.</summary>
    public Failure? Defer(Invocation call) =>
        call.Request.Session is not null && !call.HasChain && Services.State.Handovers.IsClosed(calls.Activation.Partition, Services.Time)
            ? calls.Replies.NotStarted("its partition is getting another leader")
            : null;

    /// <summary>Has transfers wait until a call has replied.</summary>
    public void WaitFor(Invocation call)
    {
        if (call.DelaysTransfers) return;
        call.DelaysTransfers = true;
        Services.State.Handovers.Enter(call, calls.Activation.Partition);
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
