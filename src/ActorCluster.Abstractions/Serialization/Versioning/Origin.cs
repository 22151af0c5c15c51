namespace ActorCluster.Serialization;

/// <summary>An object or a collection as it was when it was read.</summary>
sealed class Origin
{
    Dictionary<string, OriginSlot>? _named;

    public object? Value { get; set; }

    /// <summary>Gets or sets the properties that the object's type does not declare.</summary>
    public RawProperties? Unknown { get; set; }

    /// <summary>Gets or sets whether an object with unknown properties also has a declared one.</summary>
    public bool HasDeclared { get; set; }

    /// <summary>Gets or sets the stored members that the JSON of an object with unknown properties lacks, or null if it has all.</summary>
    public List<StoredMember>? Missing { get; set; }

    /// <summary>Gets or sets the values that the object's stored members had. Null: it is not an object.</summary>
    public object?[]? Members { get; set; }

    /// <summary>Gets the elements of a sequence.</summary>
    public List<OriginSlot>? Elements { get; private set; }

    /// <summary>Gets the origins of its members and elements, apart from <see cref="CopiedElements"/>.</summary>
    public IEnumerable<Origin> Children =>
        (_named?.Values.AsEnumerable() ?? []).Concat(Elements ?? []).Select(child => child.Origin).OfType<Origin>();

    /// <summary>Returns a member of an object, or a value of a dictionary.</summary>
    public OriginSlot At(string name) => _named?.GetValueOrDefault(name) ?? default;

    /// <summary>Returns the origin for a new object at the same location, whose members are compared with those of this one.</summary>
    public Origin WithoutUnknown() => Unknown is null ? this : new() { Value = Value, Members = Members, _named = _named };

    public void Add(Step step, OriginSlot child)
    {
        if (step.Name is null) (Elements ??= []).Add(child);
        else (_named ??= new(StringComparer.Ordinal))[step.Name] = child;
    }
}

/// <summary>What was read at one location: an origin, or one of the <see cref="CopiedElements"/>, which has none yet.</summary>
readonly struct OriginSlot(object originOrCopy)
{
    public Origin? Origin => originOrCopy as Origin;

    public object? Value => originOrCopy is Origin origin ? origin.Value : originOrCopy;
}
