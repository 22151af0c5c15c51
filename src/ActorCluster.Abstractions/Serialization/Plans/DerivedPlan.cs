using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of the objects whose JSON names their class. It finds the plan of each class when it first meets one of its objects.</summary>
sealed class DerivedPlan<T> : Plan<T>
    where T : notnull
{
    readonly ConcurrentDictionary<Type, Plan?> _plans = new();
    readonly ObjectCodec _codec;
    readonly object? _initial;
    readonly int _levels;

    /// <param name="codec">The codec of the declared type.</param>
    /// <param name="initial">The value that the member has in a new instance, or null.</param>
    /// <param name="levels">The number of objects and collections that may still be nested.</param>
    /// <param name="allowsGetters">Whether the plans around this one expect computed properties.</param>
    public DerivedPlan(ObjectCodec codec, object? initial, int levels, bool allowsGetters)
    {
        (_codec, _initial, _levels) = (codec, initial, levels);
        HasGetters = allowsGetters;
    }

    /// <summary>A derived class can contain its base class, so only here does the depth of a value have no limit.</summary>
    protected override bool SameValue(T value, T plain, WalkFindings walk) =>
        value.GetType() == plain.GetType() && RuntimeHelpers.TryEnsureSufficientExecutionStack()
        && PlanOf(value.GetType()) is { } plan && walk.Unknown?.MayConcern(plan) != true && plan.SameObject(value, plain, walk);

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        return (T)PlanOf(plain.GetType())!.CopyRoot(plain, earlier)!;
    }

    protected override bool TryWriteValue(GraphWriter writer, T value) => PlanOf(value.GetType())?.TryWriteRoot(writer, value) == true;

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        var ahead = json;
        using var document = JsonDocument.ParseValue(ref ahead);
        if (_codec.ContractIn(document.RootElement) is not { } contract || PlanOf(contract.Type) is not { } plan) return false;
        var isRead = plan.TryReadRoot(ref json, out var read);
        value = (T?)read;
        return isRead;
    }

    Plan? PlanOf(Type actual) => _plans.GetOrAdd(actual, static (actual, plan) => plan.Create(actual), this);

    Plan? Create(Type actual)
    {
        try
        {
            var contract = _codec.ContractOf(actual);
            var label = _codec.LabelOf(actual, _initial);
            var isAmbiguous = _codec.ContractIn(label) != contract
                || label.EnumerateObject().Any(property => contract.IndexOf(property.Name) != ObjectContract.Unknown);
            if (actual.IsValueType || isAmbiguous) return null;

            // The plans around this one were created without knowing the class.
            var plan = PlainObjects.CreatePlan(contract, _levels, derived: null, label);
            return plan is { DropsFields: false } && (HasGetters || !plan.HasGetters) ? plan : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // The class cannot be stored, which the codecs report with its location.
        }
    }
}
