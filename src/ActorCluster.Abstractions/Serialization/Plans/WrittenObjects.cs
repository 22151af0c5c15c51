using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// Records where the objects of a state are in its JSON, so that its next version and its replies copy those bytes for an equal object. It has only
/// the innermost objects, so its entries never overlap. They belong to a copy that no application code sees, so they never change.
/// </summary>
/// <param name="Options">The options that the JSON was written with.</param>
/// <param name="Json">The JSON.</param>
/// <param name="Entries">The objects, in the order of the JSON. The array must not change.</param>
sealed record WrittenObjects(JsonSerializerOptions Options, byte[] Json, WrittenObject[] Entries)
{
    [ThreadStatic]
    static WrittenObjects? _current;

    /// <summary>Gets the objects that this thread's writers can copy, or null.</summary>
    public static WrittenObjects? Current => _current;

    /// <summary>Gets the state itself if its class alone determines the whole JSON, and otherwise null.</summary>
    public object? Root { get; init; }

    /// <summary>Sets <see cref="Current"/> until the scope is disposed. A <see cref="GrainFormat{T}"/> has no parameter for it.</summary>
    public static Scope Use(WrittenObjects? objects)
    {
        var scope = new Scope(_current);
        _current = objects;
        return scope;
    }

    public readonly ref struct Scope(WrittenObjects? before)
    {
        public void Dispose() => _current = before;
    }
}

/// <summary>The result of <see cref="Plan.Mark"/> for an object of exactly its declared type, and the position of its JSON.</summary>
/// <remarks>Every write allocates one for each object of the state, so the depth and the length share four bytes.</remarks>
readonly struct WrittenObject(object value, int depth, int start, int length)
{
    public const int MaxDepth = byte.MaxValue;
    public const int MaxLength = int.MaxValue >> 8;

    readonly int _lengthAndDepth = (length << 8) | depth;

    public object Value => value;

    public int Start => start;

    public int Length => _lengthAndDepth >> 8;

    public int Depth => _lengthAndDepth & MaxDepth;
}
