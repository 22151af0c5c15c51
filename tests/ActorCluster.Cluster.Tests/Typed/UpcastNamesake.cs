namespace ActorCluster.Cluster.Tests.Typed.Upcasts.Export;

/// <summary>Has the name of another base of <see cref="IBoth"/>.</summary>
[Grain("export")]
public interface IRetail : IGrain
{
    Task<string> Price();
}
