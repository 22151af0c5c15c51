namespace ActorCluster.Serialization;

/// <summary>A deserialized value, with the properties that its types do not declare (null if there are none).</summary>
readonly record struct Decoded(object? Value, UnknownProperties? Unknown)
{
    /// <inheritdoc cref="GraphReader.Renamed"/>
    public string? Renamed { get; init; }

    /// <inheritdoc cref="GraphReader.Dropped"/>
    public string? Dropped { get; init; }

    /// <inheritdoc cref="GraphReader.Generated"/>
    public string? Generated { get; init; }

    /// <summary>Gets the plan that can copy the value, or null if the value is not plain.</summary>
    public Plan? Plan { get; init; }

    /// <summary>Gets the JSON of its innermost objects, if a plan has written it as a state.</summary>
    public WrittenObjects? Written { get; init; }

    /// <summary>Gets what gives further copies of a value that is not plain, or null if only its JSON does.</summary>
    public Outline? Outline { get; init; }
}
