using System.Collections.Immutable;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>The variable or the field through which code has reached an object of an earlier turn.</summary>
sealed record Holder(string Name, bool IsField);

/// <summary>The objects that an expression may refer to. It is empty for null and for what a check does not trace.</summary>
sealed record TracedValue(ImmutableArray<TracedObject> Objects, Holder? Holder = null)
{
    /// <summary>Bounds the time of the analysis. Dropping an object can only hide a warning.</summary>
    const int MaxObjects = 16;

    public static readonly TracedValue None = new(ImmutableArray<TracedObject>.Empty);

    public static TracedValue Of(TracedObject single) => new(ImmutableArray.Create(single));

    public static TracedValue AnyOf(IEnumerable<TracedValue> values) => values.Aggregate(None, (all, next) => all.Or(next));

    public TracedValue Or(TracedValue other)
    {
        if (Objects.IsEmpty || ReferenceEquals(this, other)) return other;
        var union = Objects.ToBuilder();
        foreach (var traced in other.Objects)
            if (union.Count < MaxObjects && !union.Contains(traced)) union.Add(traced);
        return new(union.ToImmutable(), Holder ?? other.Holder);
    }
}

/// <summary>Stands for an object of the running program. One instance stands for all elements of a collection.</summary>
sealed class TracedObject(int turn)
{
    /// <summary>Gets the number of the turn in which the object was created or loaded.</summary>
    public int Turn => turn;

    /// <summary>Gets the members by name, without the writes of the code that is being traced.</summary>
    public Dictionary<string, TracedValue> Parts { get; } = [];

    /// <summary>Gets whether the object was read from the state or from a durable collection.</summary>
    public bool IsLoaded { get; init; }

    /// <summary>Gets or sets whether the object was a part of the stored data when its turn ended.</summary>
    public bool IsOldCopy { get; set; }

    /// <summary>Gets whether unknown code has returned the object, so that it is either an old copy or a clone of one.</summary>
    public bool MayBeClone { get; init; }

    /// <summary>Gets the name of the stored data to which the object gives access in every turn, as a durable collection does.</summary>
    public string? StoreName { get; init; }

    /// <summary>Gets or sets whether the object is a deferred query, which loads its elements in the turn that enumerates it.</summary>
    public bool IsQuery { get; set; }

    /// <summary>Gets or sets the objects of which this one may be a clone.</summary>
    public TracedValue Originals { get; set; } = TracedValue.None;

    public Closure? Closure { get; init; }

    /// <summary>Gets or sets the clock or the random source on which the object and all its parts depend, or null.</summary>
    public ISymbol? UnstableInput { get; set; }

    /// <summary>Gets or sets the object's path in the stored data, or null. All turns use the same paths.</summary>
    public string? Place { get; set; }

    public string? PlaceOf(string member) => Place is null ? null : $"{Place}/{member}";
}

/// <summary>A delegate, with its target and the variables as they were when it was created.</summary>
sealed record Closure(IMethodSymbol Function, TracedValue Target, ImmutableDictionary<Slot, TracedValue> Variables, IOperation Creation)
{
    public bool WasInvoked { get; set; }
}

/// <summary>A member of an object with its name, or a variable with its symbol and no owner.</summary>
readonly record struct Slot(TracedObject? Owner, object Key);
