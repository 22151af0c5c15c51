using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Workflows;

enum DataKind
{
    /// <summary>It is a service or a part of the framework, whose state is not the workflow's.</summary>
    Opaque,
    Value,
    Sequence,

    /// <summary>It is a collection whose order can differ between processes.</summary>
    Set,
    Object,
}

/// <summary>Describes how the objects of one type hold data.</summary>
sealed record DataShape(DataKind Kind, FieldInfo[] Fields)
{
    static readonly ConcurrentDictionary<Type, DataShape> Known = new();
    static readonly ConcurrentDictionary<Type, bool> InFramework = new();

    static readonly Type[] ValueTypes =
    [
        typeof(string), typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
        typeof(Uri), typeof(Version), typeof(BigInteger), typeof(Int128), typeof(UInt128), typeof(Half), typeof(StringBuilder), typeof(JsonElement),
        typeof(byte[]), typeof(ReadOnlyMemory<byte>), typeof(Memory<byte>),
    ];

    static readonly Type[] Sequences =
    [
        typeof(Queue<>), typeof(Stack<>), typeof(LinkedList<>), typeof(ConcurrentQueue<>), typeof(ConcurrentStack<>), typeof(ImmutableQueue<>),
        typeof(ImmutableStack<>),
    ];

    /// <summary>Gets whether it is disposable or has asynchronous methods, so that it is data only among the <see cref="DataClasses"/>.</summary>
    public bool IsLikeService { get; private init; }

    public static DataShape Of(Type type) => Known.GetOrAdd(type, static type =>
    {
        var kind = KindOf(type);
        var fields = kind == DataKind.Object ? UsedMembers.AllFields(type).Where(field => !field.IsDefined(typeof(NonSerializedAttribute))) : [];
        return new DataShape(kind, [.. fields.OrderBy(field => field.Name, StringComparer.Ordinal)])
        {
            IsLikeService = kind != DataKind.Value && HasServiceMethods(type),
        };
    });

    public static bool IsOfFramework(Type type) =>
        InFramework.GetOrAdd(type, static type => type.Namespace?.Split('.')[0] is "System" or "Microsoft");

    /// <summary>Returns a <see cref="DataKind.Value"/> as a text that depends on neither the culture nor the time zone.</summary>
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

    static DataKind KindOf(Type type)
    {
        if (type == typeof(nint) || type == typeof(nuint)) return DataKind.Opaque;
        if (type.IsPrimitive || type.IsEnum || ValueTypes.Contains(type) || type.IsAssignableTo(typeof(JsonNode))) return DataKind.Value;
        if (type.IsArray) return DataKind.Sequence;
        if (IsService(type)) return DataKind.Opaque;
        var isPair = type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>);
        if (isPair || type.IsAssignableTo(typeof(ITuple))) return DataKind.Object;
        if (IsCollection(type)) return IsOrdered(type) ? DataKind.Sequence : DataKind.Set;
        return IsOfFramework(type) ? DataKind.Opaque : DataKind.Object;
    }

    /// <summary>Enumerating another type could run a query, or consume its elements.</summary>
    static bool IsCollection(Type? type) => type is not null
        && type.IsAssignableTo(typeof(IEnumerable))
        && (type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true || IsCollection(type.BaseType));

    /// <summary>Another collection, such as the keys of a dictionary, may have the order of a hash table.</summary>
    static bool IsOrdered(Type? type) => type is not null
        && (type.IsAssignableTo(typeof(IList)) || (type.IsGenericType && Sequences.Contains(type.GetGenericTypeDefinition()))
            || IsOrdered(type.BaseType));

    static bool IsService(Type type) =>
        type.Assembly == typeof(Workflow).Assembly
        || (type.BaseType is { } parent && parent.Assembly != type.Assembly && IsServiceBase(parent))
        || (IsOfFramework(type) && HasServiceMethods(type));

    static bool HasServiceMethods(Type type) =>
        type.IsAssignableTo(typeof(IDisposable))
        || type.IsAssignableTo(typeof(IAsyncDisposable))
        || Array.Exists(type.GetMethods(BindingFlags.Instance | BindingFlags.Public), method => IsTask(method.ReturnType));

    static bool IsServiceBase(Type type) => type == typeof(TimeProvider) || type == typeof(MulticastDelegate) || type == typeof(Exception);

    static bool IsTask(Type type) =>
        type.IsAssignableTo(typeof(Task))
        || type == typeof(ValueTask)
        || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ValueTask<>));
}
