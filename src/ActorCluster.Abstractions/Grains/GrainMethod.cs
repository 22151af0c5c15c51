using System.Reflection;

namespace ActorCluster;

/// <summary>Describes a grain method by its wire name and the formats of its message and reply. Callers and hosts use the same description.</summary>
/// <param name="Name">The wire name, <c>/package.Service/Method</c>. Like the field numbers of messages, it must never change.</param>
/// <param name="Message">The format of the method's message.</param>
/// <param name="Reply">The format of the method's reply.</param>
/// <param name="IsReadOnly">Whether the method never changes the state, in any implementation.</param>
public sealed record GrainMethod<TMessage, TReply>(string Name, GrainFormat<TMessage> Message, GrainFormat<TReply> Reply, bool IsReadOnly = false)
{
    /// <summary>Gets a value that indicates whether callers do not wait for the method (see <see cref="OneWayAttribute"/>).</summary>
    public bool IsOneWay { get; init; }

    /// <summary>Gets the method of the grain interface, or null.</summary>
    internal MethodInfo? Declared { get; init; } = Message.Method;

    /// <summary>Gets the timeout that the grain interface declares, or null.</summary>
    internal TimeSpan? Timeout { get; } = Redeclarations.AttributeOf<GrainTimeoutAttribute>(Message.Method)?.Timeout;

    /// <summary>Gets whether the grain interface declares <see cref="RepeatableAttribute"/>.</summary>
    internal bool IsRepeatable { get; } = Redeclarations.AttributeOf<RepeatableAttribute>(Message.Method) is not null;

    /// <summary>Gets whether the grain interface declares <see cref="AtMostOnceAttribute"/>.</summary>
    internal bool IsAtMostOnce { get; } = Redeclarations.AttributeOf<AtMostOnceAttribute>(Message.Method) is not null;

    /// <summary>Gets the interface through which the method is called if that has type arguments, and otherwise null.</summary>
    internal Type? GenericContract { get; } = Message.Contract is { IsGenericType: true } generic ? generic : null;

    /// <summary>Gets the base interface whose hidden method is called instead of the redeclaration, or null.</summary>
    internal Type? Upcast { get; init; }

    /// <summary>Describes the method of a base interface that this method redeclares. It has the same formats and call attributes.</summary>
    /// <param name="declaring">The interface that declares the hidden method.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public GrainMethod<TMessage, TReply> Through(Type declaring) =>
        this with { Name = UpcastNames.Join(UpcastNames.Of(declaring), Name), Upcast = declaring };

    /// <summary>Returns whether a reply has this method's type. The package is ignored, because the message can have moved.</summary>
    internal bool IsReply(string type) => type.AsSpan(type.LastIndexOf('.') + 1).SequenceEqual(Reply.Name.AsSpan(Reply.Name.LastIndexOf('.') + 1));
}
