namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>The type of the elements of a state, and of the values of its durable dictionary.</summary>
enum CounterType { Mutable, InitOnly, Replacing, Struct, Private, Constructed, Polymorphic, Protobuf }

interface ICounter
{
    long Read();

    void Add(long amount);
}

sealed class CounterState<TCounter>
{
    public List<TCounter> Counters { get; } = [];
}

sealed class MutableCounter : ICounter
{
    public long Value { get; set; }

    public long Read() => Value;

    public void Add(long amount) => Value += amount;
}

/// <summary>Is changed by reflection, as a configuration binder or a mapper does.</summary>
sealed record InitOnlyCounter(long Value) : ICounter
{
    public long Read() => Value;

    public void Add(long amount) => GetType().GetProperty(nameof(Value))!.SetValue(this, Value + amount);
}

sealed class ReplacingCounter : ICounter
{
    public Sum Current { get; set; } = new(0);

    public long Read() => Current.Value;

    public void Add(long amount) => Current = Current with { Value = Current.Value + amount };

    public sealed record Sum(long Value);
}

sealed class StructCounter : ICounter
{
    public Sum[] Sums { get; set; } = new Sum[1];

    public long Read() => Sums[0].Value;

    public void Add(long amount) => Sums[0].Value += amount;

    public record struct Sum(long Value);
}

sealed class PrivateCounter : ICounter
{
    readonly List<long> _amounts = [];

    public long Read() => _amounts.Sum();

    public void Add(long amount) => _amounts.Add(amount);
}

/// <summary>Has code in its constructor, so the runtime deserializes it instead of copying it.</summary>
sealed class ConstructedCounter : ICounter
{
    public ConstructedCounter() => ParallelThreads.Meet();

    public long Value { get; set; }

    public long Read() => Value;

    public void Add(long amount) => Value += amount;
}

abstract class PolymorphicCounter : ICounter
{
    protected PolymorphicCounter() => ParallelThreads.Meet();

    public abstract long Read();

    public abstract void Add(long amount);
}

sealed class DerivedCounter : PolymorphicCounter
{
    public long Value { get; private set; }

    public override long Read() => Value;

    public override void Add(long amount) => Value += amount;
}

public sealed partial class ProtobufCounter : ICounter
{
    public long Read() => Value;

    public void Add(long amount) => Value += amount;

    partial void OnConstruction() => ParallelThreads.Meet();
}
