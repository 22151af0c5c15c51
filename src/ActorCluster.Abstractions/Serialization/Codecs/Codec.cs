using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Writes, reads and compares the values of one declared type.</summary>
abstract class Codec(Type type)
{
    StrongBox<Plan?>? _elementPlan;

    public Type Type => type;

    /// <summary>Gets the plan for an element of this type in a collection that is not plain, or null.</summary>
    public Plan? ElementPlan => (_elementPlan ??= new(PlanCatalog.PlanOfPart(this, initial: null))).Value;

    /// <summary>Gets the codec of the values other than null.</summary>
    public virtual Codec Underlying => this;

    /// <summary>Gets whether the type represents data, as opposed to a resource of the process.</summary>
    public virtual bool IsData => true;

    /// <summary>Writes a value that is not null.</summary>
    /// <param name="writer">The pass.</param>
    /// <param name="value">The value.</param>
    /// <param name="initial">The value that the member's initializer provides. The reader knows it too, so it needs no note.</param>
    /// <param name="origin">What was read at this location, if unknown properties are being preserved.</param>
    public abstract void Write(GraphWriter writer, object value, object? initial, Origin? origin);

    /// <summary>Reads JSON other than null.</summary>
    public abstract object? Read(GraphReader reader, JsonElement json, object? initial);

    /// <summary>Returns whether a copy is the same as its original, and reports the difference to the comparer if not.</summary>
    public abstract bool Same(GraphComparer comparer, object original, object copy);

    /// <summary>Returns the plan of the type's plain values, or null if it has none.</summary>
    /// <param name="initial">The value that the member has in a new instance, or null.</param>
    /// <param name="levels">The number of objects and collections that may still be nested.</param>
    public virtual Plan? CreatePlan(object? initial, int levels) => null;

    public virtual void WriteNull(GraphWriter writer) => writer.Json.WriteNullValue();

    public virtual object? ReadNull(GraphReader reader, JsonElement json) =>
        type.IsValueType ? throw new JsonException($"null is not a valid {TypeNames.Display(type)}.") : null;

    /// <summary>Returns whether a value and null have the same JSON and the same meaning.</summary>
    public virtual bool TreatsAsNull(object value) => false;

    /// <summary>Returns the codec of the value under a property name or, for null, of the elements. Returns null if it is not known.</summary>
    public virtual Codec? Child(JsonElement json, string? name) => null;

    protected JsonException Mismatch(JsonElement json) => new($"a JSON {json.ValueKind} is not a valid {TypeNames.Display(type)}.");
}

/// <summary>The codec of <see cref="Nullable{T}"/>, whose boxed values are those of the underlying type.</summary>
sealed class NullableCodec(Type type, Codec underlying) : Codec(type)
{
    public override Codec Underlying => underlying;

    public override bool IsData => underlying.IsData;

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin) => underlying.Write(writer, value, initial, origin);

    public override object? Read(GraphReader reader, JsonElement json, object? initial) => underlying.Read(reader, json, initial);

    public override bool Same(GraphComparer comparer, object original, object copy) => underlying.Same(comparer, original, copy);

    public override Plan? CreatePlan(object? initial, int levels) =>
        underlying.CreatePlan(initial, levels) is { } plan ? Plan.Create(typeof(NullablePlan<>), [underlying.Type], plan) : null;

    public override object? ReadNull(GraphReader reader, JsonElement json) => null;

    public override bool TreatsAsNull(object value) => underlying.TreatsAsNull(value);

    public override Codec? Child(JsonElement json, string? name) => underlying.Child(json, name);
}

/// <summary>The codec of a type whose only serializable value is null.</summary>
sealed class UnsupportedCodec(Type type, string reason) : Codec(type)
{
    public override bool IsData => false;

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin) => throw new NotSupportedException(reason);

    public override object? Read(GraphReader reader, JsonElement json, object? initial) => throw new UntypedJsonException(reason);

    public override bool Same(GraphComparer comparer, object original, object copy) => comparer.Differs(reason);
}
