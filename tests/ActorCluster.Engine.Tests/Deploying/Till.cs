using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Deploying;

/// <summary>
/// A grain whose methods depend on its version. Every version adds an <see cref="Int64Value"/>, only version 1 an <see cref="Int32Value"/>, and only
/// later versions a <see cref="UInt32Value"/>. Each amount also goes into a durable list.
/// </summary>
class Till : ReplicatedGrain<Int64Value>
{
    readonly string _node;
    readonly List<string> _activations;

    public Till(int version, string node, TimeProvider time, List<string> activations)
    {
        (_node, _activations) = (node, activations);
        On<Int64Value>(amount => Record(amount.Value));
        if (version == 1) On<Int32Value>(amount => Record(amount.Value));
        else On<UInt32Value>(amount => Record(amount.Value));

        // A slow turn that has an effect outside its own commit.
        On<Duration>(async (duration, ct) =>
        {
            await Grains.CallAsync<StringValue>(Kind, "witness", new Int64Value { Value = 1 }, ct);
            await Task.Delay(duration.ToTimeSpan(), time, ct);
        });

        On<StringValue>(kind =>
        {
            Send(kind.Value, $"receiver of {Identity}", new UInt32Value { Value = 1 });
            Remind("later", TimeSpan.FromSeconds(1), new UInt32Value { Value = 1 });
        });

        // Other turns commit while this one waits, and it must still read the list that belongs to its state.
        OnRead<Empty>(async (_, ct) =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(40), time, ct);
            return new BoolValue { Value = Amounts.Sum() == State.Value };
        });
    }

    DurableList<long> Amounts => GetList<long>("amounts");

    protected override Task OnActivateAsync(CancellationToken ct)
    {
        _activations.Add($"{Identity} on {_node}");
        return Task.CompletedTask;
    }

    StringValue Record(long amount)
    {
        State.Value += amount;
        if (amount != 0) Amounts.Add(amount);
        return new StringValue { Value = _node };
    }
}

[Reentrant]
sealed class ReentrantTill(int version, string node, TimeProvider time, List<string> activations) : Till(version, node, time, activations);
