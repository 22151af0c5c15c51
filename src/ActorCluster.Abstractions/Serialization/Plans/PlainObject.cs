using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>What reading an object does besides assigning its stored fields.</summary>
enum Construction
{
    /// <summary>Its constructor leaves no trace.</summary>
    None,

    /// <summary>Its parameterless constructor gives the fields that are not stored their values.</summary>
    Initializes,

    /// <summary>Its constructor may reject or change its arguments, so only a value that it keeps is plain.</summary>
    ChecksArguments,
}

/// <summary>The parts of an <see cref="ObjectPlan{T}"/>.</summary>
/// <param name="Contract">The type's contract.</param>
/// <param name="Values">The plan of each member's value, which is null for a computed property.</param>
/// <param name="Construction">What its constructor does.</param>
/// <param name="HasUnstoredFields">Whether the type itself has fields that are not stored.</param>
sealed record PlainObject(ObjectContract Contract, Plan?[] Values, Construction Construction, bool HasUnstoredFields)
{
    /// <summary>Gets the type's codec if a value may have a derived class, and otherwise null.</summary>
    public ObjectCodec? Derived { get; init; }

    /// <summary>Gets the number of objects and collections that may still be nested.</summary>
    public int Levels { get; init; }

    /// <summary>Gets the result of <see cref="ObjectCodec.LabelOf"/>, or null for the plan of a declared type.</summary>
    public JsonElement? Label { get; init; }
}
