namespace ActorCluster;

/// <summary>
/// Marks an interface as a grain interface: <c>public interface ICart : IGrain { Task&lt;CartTotal&gt; Add(AddItem item); }</c>. Its methods return
/// tasks or streams, and arguments and replies are sent as JSON. A source generator creates typed references to such grains, for example
/// <c>caller.Cart("alice")</c>. The kind is the interface's name in lowercase without the leading I, unless <see cref="GrainAttribute"/> specifies
/// another one.
/// </summary>
public interface IGrain : IGrainOrReference;
