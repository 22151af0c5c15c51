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
    /// Gets or sets whether a cancellation also cancels every later operation, unless that has <see cref="CancellationToken.None"/>. Otherwise, it
    /// cancels only those that are open, and a fan-out continues. An instance keeps the value that the class had when it was canceled.
    /// </summary>
    public bool StaysCanceled { get; set; }
}
