namespace ActorCluster;

/// <summary>
/// Marks a grain or a grain reference. Every grain class has this interface, so <c>this.GetPrimaryKey()</c> and its siblings also work in a base
/// class that implements no grain interface.
/// </summary>
public interface IGrainOrReference;
