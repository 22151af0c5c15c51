namespace ActorCluster.Serialization;

/// <summary>An object or a collection as it was when it was read.</summary>
sealed class Origin
{
    public object? Value { get; set; }

    /// <summary>Gets or sets the names and the JSON of the properties that the object's type does not declare.</summary>
    public List<KeyValuePair<string, byte[]>>? Unknown { get; set; }

    /// <summary>Gets or sets the values that the object's stored members had. Null: it is not an object.</summary>
    public object?[]? Members { get; set; }

    /// <summary>Gets the origins of the members of an object, or of the values of a dictionary.</summary>
    public Dictionary<string, Origin>? Named { get; private set; }

    /// <summary>Gets the origins of the elements of a sequence.</summary>
    public List<Origin>? Elements { get; private set; }

    public void Add(Step step, Origin child)
    {
        if (step.Name is null) (Elements ??= []).Add(child);
        else (Named ??= new(StringComparer.Ordinal))[step.Name] = child;
    }
}

/// <summary>
/// The properties that another version of the application stored and that this version does not declare, with the origin of every object that may
/// have or inherit some. It does not change after the document was read.
/// </summary>
sealed class UnknownProperties
{
    readonly Dictionary<object, Origin> _objects = new(ReferenceEqualityComparer.Instance);

    /// <summary>The object whose member held a reference. Null: several objects held it.</summary>
    readonly Dictionary<object, Origin?> _holders = new(ReferenceEqualityComparer.Instance);

    public Origin Root { get; } = new();

    /// <summary>Gets the declared types of the values that have unknown properties, and of all values that enclose those.</summary>
    public HashSet<Type> Types { get; init; } = [];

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

    /// <summary>Returns whether a member value is a reference that only a copy of its holder is likely to share.</summary>
    public static bool IsEvidence([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] object? value) =>
        value is not (null or ValueType or "" or Array { Length: 0 });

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
