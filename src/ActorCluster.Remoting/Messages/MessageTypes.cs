using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Proto.Extensions;

namespace Proto.Remote;

/// <summary>
/// The types of messages that a node or a client accepts from the network. A sender serializes whatever it is given and the receiver decides,
/// because the two can run different versions of an application. This class is thread-safe.
/// </summary>
sealed partial class MessageTypes : IActorSystemExtension<MessageTypes>
{
    static readonly Type[] Scalars =
    [
        typeof(string), typeof(bool), typeof(char), typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint),
        typeof(long), typeof(ulong), typeof(float), typeof(double), typeof(decimal), typeof(byte[]), typeof(Guid), typeof(DateTime),
        typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    readonly IReadOnlyDictionary<string, MessageParser> _registeredWithRemote;
    readonly ConcurrentDictionary<string, MessageParser> _protobuf = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<string, Type> _json = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<Type, bool> _learned = new();

    /// <summary>The search runs at the first unknown message, so that an application without any does not start more slowly.</summary>
    readonly Lazy<bool> _search;

    /// <summary>Takes over the serializers of a remote that has not started.</summary>
    /// <param name="config">The remote's configuration, whose protobuf files and JSON types count as registered.</param>
    /// <param name="types">Further types. Each stands for the types in its assembly that derive from it, too.</param>
    /// <param name="assemblies">The assemblies at which the search for protobuf messages starts, in addition to the entry assembly.</param>
    /// <param name="problems">Reports the messages that cannot cross the network.</param>
    public MessageTypes(RemoteConfig config, IEnumerable<Type> types, IEnumerable<Assembly> assemblies, MessageProblems problems)
    {
        Problems = problems;
        _registeredWithRemote = MessageSerializers.ParsersOf(config.Serialization);
        HasOtherSerializers = MessageSerializers.Replace(config.Serialization, this);
        foreach (var type in Scalars.Concat(ListenerAdditions.Of(config).JsonTypes.Values)) Add(type);
        foreach (var type in types.SelectMany(ApplicationTypes.WithSubtypes)) Add(type);
        _search = new(() =>
        {
            foreach (var file in ApplicationTypes.ProtobufFiles(assemblies)) Add(file);
            return true;
        });
    }

    public MessageProblems Problems { get; }

    /// <summary>Gets whether the system is a client, whose replies do not pass an <see cref="AccessInterceptor"/>.</summary>
    public bool IsClient { get; init; }

    /// <summary>Gets whether the application has its own serializers, which may carry types that are not registered here.</summary>
    public bool HasOtherSerializers { get; }

    public void Add(FileDescriptor file)
    {
        foreach (var message in file.MessageTypes) Add(message);
        foreach (var imported in file.Dependencies) Add(imported);
    }

    /// <summary>
    /// Registers a type that a client sends or asks for. A node learns none, because a message would then be readable on only some nodes.
    /// </summary>
    public void Learn(Type type)
    {
        if (!IsClient || _learned.ContainsKey(type)) return;

        // These say nothing about the application's messages.
        var isGeneral = type == typeof(object) || type == typeof(Proto.MessageEnvelope);
        foreach (var found in isGeneral ? [] : ApplicationTypes.WithSubtypes(type).Concat(ApplicationTypes.CollectionsFor(type))) Add(found);
        _learned[type] = true;
    }

    public bool Contains(Type type) =>
        DescriptorOf(type) is { } descriptor ? FindParser(descriptor.FullName) is not null : FindJson(type.AssemblyQualifiedName!) is not null;

    public MessageParser? FindParser(string name)
    {
        if (_registeredWithRemote.TryGetValue(name, out var parser) || _protobuf.TryGetValue(name, out parser)) return parser;
        return _search.Value ? _protobuf.GetValueOrDefault(name) : null;
    }

    /// <summary>Finds a type by its assembly-qualified name. The version is ignored, because it changes during a rolling upgrade.</summary>
    public Type? FindJson(string name) => _json.GetValueOrDefault(name) ?? _json.GetValueOrDefault(WithoutVersions(name));

    public static string WithoutVersions(string name) => Versions().Replace(name, "");

    /// <summary>Registers a type. A protobuf message brings the others in its file and in the files that it imports.</summary>
    void Add(Type type)
    {
        if (DescriptorOf(type) is { } descriptor) Add(descriptor.File);
        else _json[type.AssemblyQualifiedName!] = _json[WithoutVersions(type.AssemblyQualifiedName!)] = type;
    }

    void Add(MessageDescriptor message)
    {
        // The entries of a map have no class.
        if (message.Parser is { } parser) _protobuf.TryAdd(message.FullName, parser);
        foreach (var nested in message.NestedTypes) Add(nested);
    }

    static MessageDescriptor? DescriptorOf(Type type) => type.IsAssignableTo(typeof(IMessage))
        ? type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) as MessageDescriptor
        : null;

    [GeneratedRegex(@", (?:Version|Culture|PublicKeyToken)=[^,\]]*", RegexOptions.None, matchTimeoutMilliseconds: -1)]
    private static partial Regex Versions();
}
