using ActorCluster.Calls;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>The parameter and return types of a handler.</summary>
/// <param name="Message">The type of its message.</param>
/// <param name="Reply">The type of its reply, or null if each reply names its own type.</param>
/// <param name="Arguments">Reads the arguments of an interface method, which are sent as JSON. Null for protobuf messages.</param>
sealed record MethodShape(Type Message, Type? Reply = null, IHandWrittenArguments? Arguments = null)
{
    /// <summary>The grain interface that the method belongs to. Null for protobuf messages.</summary>
    public Type? Contract => Arguments?.Method.Interface;

    /// <summary>Whether the method returns a stream, whose items have the type <see cref="Reply"/>.</summary>
    public bool IsStream { get; init; }

    /// <summary>The topic event that the handler receives, which can share its name with others, or null.</summary>
    public AcceptedEvent? Event { get; init; }

    /// <summary>The keyed topic whose batches the handler receives, or null.</summary>
    public KeyedTopic? Topic { get; init; }

    /// <summary>The protobuf files that must be registered with the remote's serializer.</summary>
    public IReadOnlyList<FileDescriptor> Files { get; init; } = [];

    public static MessageDescriptor? DescriptorOf(Type type) =>
        type.IsAssignableTo(typeof(IMessage)) ? ((IMessage)Activator.CreateInstance(type)!).Descriptor : null;
}

/// <summary>A callable method of a grain kind.</summary>
/// <param name="Key">The name that calls use: <c>/package.Service/Method</c>, or the full name of the message.</param>
/// <param name="Shape">The method's parameter and return types.</param>
/// <param name="IsReadOnly">Whether the method changes nothing.</param>
sealed record NamedMethod(string Key, MethodShape Shape, bool IsReadOnly)
{
    /// <summary>The short, human-readable name of the method.</summary>
    public string Name { get; } = Key[(Key.LastIndexOfAny(['/', '.']) + 1)..];

    /// <summary>The key, its aliases, and its keys in base interfaces. Empty for the handler of a protobuf message.</summary>
    public IReadOnlyList<MethodKey> Keys { get; init; } = MethodKey.AllOf(Key, Shape);

    /// <summary>The name with its interface or service, such as <c>ICart.Add</c>, which distinguishes methods of the same name.</summary>
    public string QualifiedName => Keys is [var own, ..] ? $"{own.Contract}.{own.Method}" : Key;
}
