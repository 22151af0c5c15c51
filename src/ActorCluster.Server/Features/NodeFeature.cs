using ActorCluster.Membership;

namespace ActorCluster.Features;

/// <summary>
/// The extension point through which an optional package adds settings checks, storage, startup stages and endpoints to a node. One instance serves
/// all nodes of a process, so it keeps no state.
/// </summary>
abstract class NodeFeature
{
    /// <summary>Returns the problems of the settings that only this feature can check.</summary>
    public virtual IEnumerable<OptionProblem> Validate(ActorClusterOptions options) => [];

    /// <summary>Gets the engine that keeps rows on disk, or null if this feature has none.</summary>
    public virtual IRowEngine? RowEngine => null;

    /// <summary>Returns the stages that start after those of the node, and stop before them.</summary>
    public virtual IEnumerable<Stage> Stages(FeatureContext node) => [];
}

/// <summary>Names the feature of an optional package.</summary>
/// <param name="feature">A class that derives from <see cref="NodeFeature"/> and has a constructor without parameters.</param>
[AttributeUsage(AttributeTargets.Assembly)]
sealed class NodeFeatureAttribute(Type feature) : Attribute
{
    public Type Feature { get; } = feature;
}
