using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains;

/// <summary>The built-in kind <c>counter</c>: a replicated number. An application that registers its own <c>counter</c> replaces it.</summary>
public sealed class CounterGrain : ReplicatedGrain<CounterState>
{
    /// <summary>The name under which the kind is registered.</summary>
    public const string KindName = "counter";

    /// <summary>Creates the grain and registers its handlers.</summary>
    public CounterGrain()
    {
        On<CounterAdd>(add => new CounterValue { Value = State.Value = checked(State.Value + add.Amount) });
        On<CounterGet>(_ => new CounterValue { Value = State.Value });
    }
}
