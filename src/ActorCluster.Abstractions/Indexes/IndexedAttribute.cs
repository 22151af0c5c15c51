namespace ActorCluster;

/// <summary>
/// Indexes a public property or field of a grain's state class, so that queries can find grains by its value. The index changes atomically with the
/// state. A computed property must depend only on the stored state. For several properties or a nested one, use <see cref="GrainIndexAttribute"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
public sealed class IndexedAttribute : Attribute
{
    /// <inheritdoc cref="GrainIndexAttribute.Revision"/>
    public uint Revision { get; set; }
}
