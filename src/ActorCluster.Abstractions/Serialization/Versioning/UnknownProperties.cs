using System.Collections;
using System.Globalization;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>
/// The properties that another version of the application stored and that this version does not declare, with the origin of every object that may
/// have or inherit some. It does not change after the document was read.
/// </summary>
sealed class UnknownProperties
{
    readonly Dictionary<object, Origin> _objects = new(ReferenceEqualityComparer.Instance);

    /// <summary>The object whose member held a reference. Null: several objects held it.</summary>
    readonly Dictionary<object, Origin?> _holders = new(ReferenceEqualityComparer.Instance);

    HashSet<object>? _detached;

    public Origin Root { get; } = new();

    /// <summary>Gets the root and each origin that it reaches, once.</summary>
    public IEnumerable<Origin> Origins
    {
        get
        {
            var seen = new HashSet<Origin>();
            for (var pending = new Queue<Origin>([Root]); pending.TryDequeue(out var origin);)
            {
                if (!seen.Add(origin)) continue;
                yield return origin;
                foreach (var child in origin.Children) pending.Enqueue(child);
            }
        }
    }

    /// <summary>Gets the declared types of the values that have unknown properties, and of all values that enclose those.</summary>
    public HashSet<Type> Types { get; init; } = [];

    /// <summary>Gets or sets the elements that were copied from an outline, or null. The methods of this class do not know their objects.</summary>
    public CopiedElements? Copied { get; set; }

    /// <summary>
    /// Returns whether a plan's values need origins, which only the codecs track. Properties pass only between objects of one class, so no other
    /// value can gain or lose any. A copy shares an immutable value, which then would not identify its holder.
    /// </summary>
    public bool MayConcern(Plan plan)
    {
        foreach (var type in Types)
        {
            foreach (var other in plan.Types)
                if (type.IsAssignableTo(other) || other.IsAssignableTo(type)) return true;
        }

        return plan.IsImmutable;
    }

    /// <summary>Returns those of some objects that were read.</summary>
    public HashSet<object> Among(ReadOnlySpan<object> objects)
    {
        var known = new HashSet<object>(ReferenceEqualityComparer.Instance);
        foreach (var value in objects)
            if (_objects.ContainsKey(value)) known.Add(value);
        return known;
    }

    /// <summary>Returns whether a member value is a reference that the reader has created, so that only a copy of its holder shares it.</summary>
    public static bool IsEvidence([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] object? value) => value switch
    {
        string text => text.Length > 0,
        null or ValueType or CultureInfo or TimeZoneInfo or ByteString { IsEmpty: true } => false,
        // Arrays and immutable collections have one empty instance.
        ICollection { Count: 0 } => value is not Array && value.GetType().Namespace == typeof(List<>).Namespace,
        _ => !ObjectLayout.Of(value).IsStaticInstance(value),
    };

    /// <summary>Notes the objects of a member's stored value that its owner has replaced with copies while it was read.</summary>
    public void NoteDetached(object stored, object? kept)
    {
        var detached = new ObjectGraph(stored, static (_, layout) => layout.CanClone).Objects;
        detached.ExceptWith(new ObjectGraph(kept, static (_, layout) => !layout.IsImmutable).Objects);
        (_detached ??= new(ReferenceEqualityComparer.Instance)).UnionWith(detached);
    }

    public bool IsDetached(object? value) => value is not null && _detached?.Contains(value) == true;

    /// <summary>Records the value that was read, and returns its origin, which is the earlier one for a shared object.</summary>
    public Origin Record(Origin origin, object? value)
    {
        origin.Value = value;
        if (value is not (null or ValueType) && !_objects.TryAdd(value, origin)) return _objects[value];
        foreach (var member in origin.Members ?? [])
            if (IsEvidence(member)) _holders[member] = _holders.GetValueOrDefault(member, origin) == origin ? origin : null;
        return origin;
    }

    /// <summary>Returns the origin of an object that was read, or null for a new object.</summary>
    public Origin? Of(object value) => _objects.GetValueOrDefault(value);

    /// <summary>Returns the origin of the only object whose member held a reference, or null.</summary>
    public Origin? HolderOf(object? member) => IsEvidence(member) ? _holders.GetValueOrDefault(member) : null;
}
