namespace ActorCluster.Grains;

/// <summary>Marks the grain class of a library that several applications of one cluster may host. No application claims its kind.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class SharedKindAttribute : Attribute;
