using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

enum DataKind
{
    /// <summary>It is a resource or a part of the framework, whose state is not the workflow's.</summary>
    Opaque,
    Value,
    Sequence,

    /// <summary>It is a collection whose order can differ between processes.</summary>
    Set,
    Object,
}

/// <summary>Describes how to read the objects of one type. The serializer decides which types and fields are data.</summary>
sealed class DataShape(Type type)
{
    static readonly TypeCache<DataShape> Known = new(static type => new DataShape(type));

    /// <summary>Recorded hashes depend on these three lists.</summary>
    static readonly Type[] Scalars =
    [
        typeof(string), typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
        typeof(Uri), typeof(Version), typeof(BigInteger), typeof(Int128), typeof(UInt128), typeof(Half), typeof(JsonElement), typeof(JsonValue),
    ];

    static readonly Type[] Buffers = [typeof(StringBuilder), typeof(JsonNode), typeof(byte[]), typeof(ReadOnlyMemory<byte>), typeof(Memory<byte>)];

    static readonly Type[] Sequences =
    [
        typeof(Queue<>), typeof(Stack<>), typeof(LinkedList<>), typeof(ConcurrentQueue<>), typeof(ConcurrentStack<>), typeof(ImmutableQueue<>),
        typeof(ImmutableStack<>),
    ];

    public DataKind Kind { get; } = KindOf(type);

    /// <summary>Gets whether it is a single value, which no code can change.</summary>
    public bool IsScalar { get; } = IsScalarType(type);

    /// <summary>Gets whether it is disposable or has asynchronous methods.</summary>
    public bool HasServiceMethods { get; } = IsLikeService(type);

    /// <summary>Gets whether the serializer cannot store it.</summary>
    public bool IsResource => Kind == DataKind.Opaque && (HasServiceMethods || !HasCodec());

    /// <summary>Gets the fields of a <see cref="DataKind.Object"/> that are data.</summary>
    public FieldInfo[] Fields => field ??= Kind == DataKind.Object ? Sorted(MemberDiscovery.DataFields(type)) : [];

    /// <summary>Gets the fields that can describe an object to an operator, with their names, in the order of their declarations.</summary>
    public (FieldInfo Field, string Name)[] DescribedFields =>
        field ??= HasServiceMethods ? [] : [.. Fields.OrderBy(one => one.MetadataToken).Select(one => (one, CompilerNames.SourceName(one)))];

    public static DataShape Of(Type type) => Known.Of(type);

    /// <summary>Returns fields in the order in which they are hashed.</summary>
    public static FieldInfo[] Sorted(IEnumerable<FieldInfo> fields) => [.. fields.OrderBy(field => field.Name, StringComparer.Ordinal)];

    public static bool IsOfMicrosoft(Type type) => IsIn(type, "Microsoft.") || TypeRules.IsFramework(type);

    public static bool IsIn(Type type, string prefix) => type.Namespace?.StartsWith(prefix, StringComparison.Ordinal) == true;

    /// <summary>Returns a <see cref="DataKind.Value"/> as a text that does not depend on the culture.</summary>
    public static string TextOf(object value) => value switch
    {
        DateTime time => time.Ticks.ToString(CultureInfo.InvariantCulture),
        DateTimeOffset or DateOnly or TimeOnly => ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture),
        IFormattable formattable => formattable.ToString(null, CultureInfo.InvariantCulture),
        byte[] bytes => Convert.ToBase64String(bytes),
        ReadOnlyMemory<byte> bytes => Convert.ToBase64String(bytes.Span),
        Memory<byte> bytes => Convert.ToBase64String(bytes.Span),
        _ => value.ToString() ?? "",
    };

    public static bool IsScalarType(Type type) => Nullable.GetUnderlyingType(type) is { } underlying
        ? IsScalarType(underlying)
        : type.IsPrimitive || type.IsEnum || Array.Exists(Scalars, type.IsAssignableTo);

    static DataKind KindOf(Type type)
    {
        if (TypeRules.WhyUnsupported(type) is not null || type.Assembly == typeof(Workflow).Assembly) return DataKind.Opaque;
        // Release 0.6.0 did not treat the options and enums of these namespaces as data, and a running workflow must see them as it did.
        if (TypeRules.IsThreading(type)) return DataKind.Opaque;
        if (IsScalarType(type) || Array.Exists(Buffers, type.IsAssignableTo)) return DataKind.Value;
        if (type.IsArray) return DataKind.Sequence;

        // The application's class is no more data than its base class, such as TimeProvider or DbContext.
        var levels = TypeRules.Hierarchy(type).ToList();
        var isOpaque = levels.Exists(level => !ObjectLayout.OfType(level).IsData || (IsOfMicrosoft(level) && IsLikeService(level)));
        if (isOpaque || type.IsAssignableTo(typeof(IEnumerator)) || type == typeof(object)) return DataKind.Opaque;

        // Enumerating another type could run a query, or consume its elements.
        if (!type.IsAssignableTo(typeof(IEnumerable)) || !levels.Exists(level => IsIn(level, "System.Collections"))) return DataKind.Object;
        var isOrdered = type.IsAssignableTo(typeof(IList)) || levels.Exists(level => Array.Exists(Sequences, open => TypeRules.Is(level, open)));
        return isOrdered ? DataKind.Sequence : DataKind.Set;
    }

    static bool IsLikeService(Type type) =>
        type.IsAssignableTo(typeof(IDisposable))
        || type.IsAssignableTo(typeof(IAsyncDisposable))
        || Array.Exists(type.GetMethods(BindingFlags.Instance | BindingFlags.Public), method => IsIn(method.ReturnType, "System.Threading.Tasks"));

    bool HasCodec()
    {
        try
        {
            return Payload.Serializer.Catalog.For(type).IsData;
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return false; // Its JSON contract is invalid.
        }
    }
}
