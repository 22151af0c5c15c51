using System.Reflection;

namespace ActorCluster;

/// <summary>
/// Intercepts the grain calls that a process makes, whether from a client, a node or a handler. All filters in the service container apply
/// (<c>services.AddSingleton&lt;IOutgoingGrainFilter, …&gt;()</c>), and the first one is the outermost. One instance serves all calls and is called
/// concurrently.
/// </summary>
public interface IOutgoingGrainFilter
{
    /// <summary>
    /// Returns whether the filter applies to the calls of a kind. By default, it applies to all kinds. This method is called once per kind.
    /// </summary>
    bool Covers(string kind) => true;

    /// <summary>Passes a call on, or throws an exception that the caller receives instead.</summary>
    /// <param name="call">The call.</param>
    /// <param name="next">
    /// Invokes the next filter or sends the call. It throws what the call throws, with the outcome <c>NotExecuted</c> or <c>Unknown</c>.
    /// </param>
    Task InvokeAsync(OutgoingGrainCall call, Func<Task> next);
}

/// <summary>A grain call that is about to be sent.</summary>
public sealed class OutgoingGrainCall
{
    internal OutgoingGrainCall(string kind, string identity, string method, object? message) =>
        (Kind, Identity, Method, Message) = (kind, identity, UpcastNames.Split(method)?.Method ?? method, message);

    /// <summary>Gets the kind of the target grain.</summary>
    public string Kind { get; }

    /// <summary>Gets the identity of the target grain.</summary>
    public string Identity { get; }

    /// <summary>Gets the method, as <c>/package.Service/Method</c>, or the full name of the message.</summary>
    public string Method { get; }

    /// <summary>Gets the method of the grain interface, or null if the call does not use one.</summary>
    public MethodInfo? InterfaceMethod { get; internal init; }

    /// <summary>Gets the message to send. Do not modify it.</summary>
    public object? Message { get; }

    /// <summary>Gets the headers, which are sent with the call to the receiver's filters and handler. They can total at most 8 KiB.</summary>
    public IDictionary<string, string> Headers { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Gets the reply after the call has succeeded. Do not modify it.</summary>
    public object? Reply { get; internal set; }
}
