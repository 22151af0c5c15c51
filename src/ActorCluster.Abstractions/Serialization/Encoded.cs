namespace ActorCluster.Serialization;

/// <summary>A value, its JSON, and what the writer learned about its graph.</summary>
sealed record Encoded(Type Type, object? Value, byte[] Json, WalkFindings Findings)
{
    /// <summary>Gets the value that reading the JSON would return, if a plan has written it.</summary>
    public Decoded? Copy { get; init; }

    /// <summary>Gets the outline of a value that has plain parts without being plain, or null.</summary>
    public Outline? Outline { get; init; }

    /// <summary>Gets the JSON of the innermost objects of those parts, or null.</summary>
    public WrittenObjects? Written { get; init; }

    /// <summary>Gets the JSON without computed properties, whose values can change without the data. It is only for comparisons.</summary>
    public StoredJson Stored => new(Json, Findings.Computed);

    /// <summary>Returns the bytes of <see cref="Stored"/>.</summary>
    public byte[] StoredMembers() => Stored.ToArray();
}
