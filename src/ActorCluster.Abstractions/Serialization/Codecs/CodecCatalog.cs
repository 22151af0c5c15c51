using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Observers;

namespace ActorCluster.Serialization;

/// <summary>
/// Chooses and caches the codec of each type for one set of options. Its size is bounded by the number of types in the application.
/// </summary>
sealed class CodecCatalog
{
    /// <summary>The levels that notes add below the deepest object.</summary>
    const int NoteLevels = 3;

    /// <summary>A generic type can expand without end.</summary>
    const int MaxVisitedTypes = 1000;

    readonly int _generation = HotReload.Generation;
    readonly JsonConverter[] _registered = RegisteredConverters.All;
    readonly ConcurrentDictionary<Type, Codec> _codecs = new();
    readonly ConcurrentDictionary<(Type Type, JsonNumberHandling Numbers), Codec> _codecsWithNumberHandling = new();

    public CodecCatalog(JsonSerializerOptions options, Purpose purpose)
    {
        Purpose = purpose;
        // A new resolver keeps the options from sharing the cached contracts of equal options, which hot reload may have outdated.
        var resolver = JsonTypeInfoResolver.Combine(options.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        Options = new(options) { TypeInfoResolver = resolver.WithAddedModifier(PinnedNames.Apply) };
        RegisteredConverters.AddTo(Options);
        Options.MakeReadOnly();
        MaxDepth = options.MaxDepth == 0 ? 64 : options.MaxDepth;
        NameComparer = options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        DocumentOptions = new()
        {
            MaxDepth = MaxDepth + NoteLevels,
            AllowTrailingCommas = options.AllowTrailingCommas,
            AllowDuplicateProperties = options.AllowDuplicateProperties,
            CommentHandling = options.ReadCommentHandling,
        };
        WriterOptions = new() { Encoder = options.Encoder, SkipValidation = true, MaxDepth = MaxDepth + NoteLevels };
        Plans = new PlanCatalog(this, options);
        HasDefaultPrimitives = PrimitiveJson.IsDefaultIn(Options);
    }

    public bool IsCurrent => _generation == HotReload.Generation && _registered == RegisteredConverters.All;

    public PlanCatalog Plans { get; }

    public Purpose Purpose { get; }

    public JsonSerializerOptions Options { get; }

    public JsonDocumentOptions DocumentOptions { get; }

    public JsonWriterOptions WriterOptions { get; }

    /// <summary>Gets whether <see cref="PrimitiveJson"/> may be used with these options.</summary>
    public bool HasDefaultPrimitives { get; }

    public int MaxDepth { get; }

    public StringComparer NameComparer { get; }

    public JsonIgnoreCondition DefaultIgnoreCondition => Options.DefaultIgnoreCondition;

    public static object? DefaultOf(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null ? RuntimeHelpers.GetUninitializedObject(type) : null;

    /// <summary>Returns the codec of a declared type.</summary>
    /// <param name="type">The type.</param>
    /// <param name="numbers">How a member's attribute says to handle its numbers, or null.</param>
    public Codec For(Type type, JsonNumberHandling? numbers = null) => numbers is { } handling
        ? _codecsWithNumberHandling.GetOrAdd((type, handling), static (key, catalog) => catalog.Create(key.Type, key.Numbers), this)
        : _codecs.GetOrAdd(type, static (type, catalog) => catalog.Create(type, null), this);

    /// <summary>Returns the codec of a member that has its own converter.</summary>
    public Codec For(Type type, JsonConverter converter)
    {
        if (Nullable.GetUnderlyingType(type) is { } underlying && !converter.CanConvert(type))
            return new NullableCodec(type, For(underlying, converter));
        return ScalarCodec.Create(this, type, converter is JsonConverterFactory factory ? factory.CreateConverter(type, Options)! : converter, null);
    }

    Codec Create(Type type, JsonNumberHandling? numbers)
    {
        var hasConverter = Options.Converters.Any(converter => converter.CanConvert(type))
            || type.IsDefined(typeof(JsonConverterAttribute), inherit: false);
        if (hasConverter) return ScalarCodec.Create(this, type, Options.GetConverter(type), null);
        if (Nullable.GetUnderlyingType(type) is { } underlying) return new NullableCodec(type, For(underlying, numbers));
        if (ReferenceFactory.IsGrainInterface(type)) return new ReferenceCodec(type, For(typeof(string)));
        if (ObserverInterfaces.Contains(type)) return new ObserverCodec(type, For(typeof(string)));
        if (TypeRules.WhyUnsupported(type) is { } reason) return new UnsupportedCodec(type, reason);
        if (SurrogateCodec.TryCreate(this, type) is { } surrogate) return surrogate;
        if (type == typeof(object) || type == typeof(ValueType) || type == typeof(Enum)) return new UntypedCodec(this, type);
        if (UnionCodec.IsUnion(type)) return UnionCodec.TryCreate(this, type) ?? (Codec)new ObjectCodec(this, type, null);

        var info = ContractOf(type);
        if (info?.Kind == JsonTypeInfoKind.None) return ScalarCodec.Create(this, type, info.Converter, numbers ?? Options.NumberHandling);
        if (info is not null && Options.ReferenceHandler is { } handler && handler != ReferenceHandler.IgnoreCycles) return new DelegatingCodec(info);
        if (info is { Kind: not JsonTypeInfoKind.Object, PolymorphismOptions: not null }) return new DelegatingCodec(info);
        if (CollectionCodec.TryCreate(this, type, numbers ?? info?.NumberHandling) is { } collection) return collection;
        if (info is { Kind: not JsonTypeInfoKind.Object } && DelegatingCodec.CanRead(info)) return new DelegatingCodec(info);
        if (TypeRules.IsFramework(type) && !type.IsValueType && !type.IsAssignableTo(typeof(ITuple)) && !LibraryContracts.Covers(type))
        {
            if (type.IsInterface && !type.IsAssignableTo(typeof(IEnumerable))) return new UntypedCodec(this, type);
            if (info?.Kind != JsonTypeInfoKind.Object || type.IsAbstract || type.GetConstructor([]) is null)
                return new UnsupportedCodec(type, TypeRules.NotData(type));
        }

        return new ObjectCodec(this, type, info?.Kind == JsonTypeInfoKind.Object ? info : null);
    }

    /// <summary>
    /// Returns the contract of a type, or null if System.Text.Json rejects the type because of a property that holds no data of its own, such as a
    /// span. Any other fault of a contract is a mistake in its attributes, and is thrown.
    /// </summary>
    JsonTypeInfo? ContractOf(Type type)
    {
        try
        {
            return Options.GetTypeInfo(type);
        }
        catch (InvalidOperationException) when (ReachesSpan(type, []))
        {
            return null;
        }
    }

    static bool ReachesSpan(Type type, HashSet<Type> visited)
    {
        if (type.IsByRefLike || type.IsByRef || type.IsPointer) return true;
        if (visited.Count == MaxVisitedTypes || !visited.Add(type)) return false;
        var inner = type.IsArray ? [type.GetElementType()!]
            : TypeRules.IsFramework(type) ? type.GenericTypeArguments
            : type.GetProperties().Select(property => property.PropertyType);
        return inner.Any(other => ReachesSpan(other, visited));
    }
}
