namespace ActorCluster;

/// <summary>
/// Declares an index on one or more properties of a grain's state. Put it on the state class, or on the grain class if the state is generated, as a
/// protobuf message is. List the properties that queries compare for equality first, and the one for ranges and order last.
/// <code>[GrainIndex(nameof(Order.Status), nameof(Order.Due))]</code>
/// </summary>
/// <param name="properties">The C# names of public properties or fields. A dot leads to a nested one, as in <c>Address.City</c>.</param>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class GrainIndexAttribute(params string[] properties) : Attribute
{
    /// <summary>Gets the paths of the indexed properties, in the order by which the index is sorted.</summary>
    public IReadOnlyList<string> Properties => properties;

    /// <summary>
    /// Gets or sets the revision of the index. Increase it to rebuild the index when the same stored state now gives another value, for example
    /// because the code of a computed property has changed.
    /// </summary>
    public uint Revision { get; set; }
}
