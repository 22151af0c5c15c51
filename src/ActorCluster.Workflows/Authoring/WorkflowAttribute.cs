namespace ActorCluster.Workflows;

/// <summary>Gives a workflow class the name and the version under which its instances are stored.</summary>
/// <param name="name">The name, of 1 to 50 lowercase ASCII letters, digits, dots, hyphens and underscores. It must never change.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class WorkflowAttribute(string name) : Attribute
{
    /// <summary>Gets the workflow's name.</summary>
    public string Name { get; } = name;

    /// <summary>Gets or sets the version, from 1. An instance keeps its version, and classes for several versions can run side by side.</summary>
    public int Version { get; set; } = 1;

    /// <summary>
    /// Gets or sets whether a cancellation also cancels every later operation, unless that has <see cref="CancellationToken.None"/>. The default is
    /// true, and the instance then ends as canceled even if its code returns. With false, it cancels only those that are open, so a loop or a fan-out
    /// continues. If the class does not set this property, an instance keeps the value with which it has started.
    /// </summary>
    public bool StaysCanceled { get => Cancellation ?? true; set => Cancellation = value; }

    /// <summary>Gets the value that the class has set, or null.</summary>
    internal bool? Cancellation { get; private set; }
}
