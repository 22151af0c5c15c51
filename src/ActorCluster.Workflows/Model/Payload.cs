using System.Collections.Concurrent;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Workflows;

/// <summary>Converts the inputs, results and signals of one type to JSON, by the rules of grain arguments.</summary>
abstract class Payload
{
    static readonly ConcurrentDictionary<Type, Payload> Known = new();

    public static GraphSerializer Serializer { get; } = GrainJsonAttribute.SerializerOf(null);

    public abstract Type Declared { get; }

    public static Payload Of(Type type) => Known.GetOrAdd(type, Create);

    public static string Write<T>(T value, string what) => Of(typeof(T)).WriteValue(value, what);

    public static T Read<T>(Entry entry) => (T)Of(typeof(T)).Read(entry.Value)!;

    /// <exception cref="ArgumentException">The value is too large.</exception>
    /// <exception cref="NotSupportedException">The value cannot be read back unchanged.</exception>
    public string WriteValue(object? value, string what) => WorkflowLimits.CheckedValue(Serialize(value), what);

    /// <summary>Like <see cref="WriteValue"/>, for a result. No hash covers that, so its text is always UTF-8.</summary>
    public string WriteResult(object? value) => WorkflowLimits.CheckedValue(JsonEscapes.Unescape(Serialize(value)), "result");

    /// <summary>Verifies JSON that a user has written, and returns it as <see cref="WriteValue"/> would.</summary>
    public string Normalize(string json, string what) => WriteValue(Parse(json), what);

    public abstract object? Read(string json);

    protected abstract string Serialize(object? value);

    protected abstract object? Parse(string json);

    static Payload Create(Type type) => type.IsAssignableTo(typeof(IMessage)) && Activator.CreateInstance(type) is IMessage message
        ? new OfProtobuf(message.Descriptor)
        : (Payload)Activator.CreateInstance(typeof(OfJson<>).MakeGenericType(type))!;

    sealed class OfJson<T> : Payload
    {
        readonly GrainFormat<T> _format = GrainFormat.VersionedJson<T>();

        public override Type Declared => typeof(T);

        public override object? Read(string json) => _format.Read(ByteString.CopyFromUtf8(json));

        protected override string Serialize(object? value) => _format.Write((T)value!).ToStringUtf8();

        protected override object? Parse(string json) => GrainFormat.ParseJson<T>(json);
    }

    /// <summary>JSON names the fields, so an unknown one is an error: it may be a field that was renamed.</summary>
    sealed class OfProtobuf(MessageDescriptor type) : Payload
    {
        const string Null = "null";

        public override Type Declared => type.ClrType;

        public override object? Read(string json) => json == Null ? null : JsonParser.Default.Parse(json, type);

        protected override string Serialize(object? value) => value is IMessage message ? JsonFormatter.Default.Format(message) : Null;

        protected override object? Parse(string json) => Read(json.Trim());
    }
}
