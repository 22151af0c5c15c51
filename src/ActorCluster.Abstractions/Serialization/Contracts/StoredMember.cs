using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Serialization;

/// <summary>A property of the JSON object that represents a class or a struct.</summary>
/// <param name="catalog">The codecs.</param>
/// <param name="name">The name in JSON.</param>
/// <param name="type">The declared type of the value.</param>
/// <param name="source">The property or field, or null if a contract modifier added the member.</param>
/// <param name="contract">What System.Text.Json knows about the member, or null if it skips the member.</param>
sealed class StoredMember(CodecCatalog catalog, string name, Type type, MemberInfo? source, JsonPropertyInfo? contract)
{
    static readonly JsonElement Null = JsonElement.Parse("null");
    static readonly JsonElement Empty = JsonElement.Parse("[]");

    readonly JsonIgnoreCondition _ignore = source?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition ?? catalog.DefaultIgnoreCondition;
    readonly object? _default = CodecCatalog.DefaultOf(type);
    bool? _hasConstantGetter;
    StrongBox<Plan?>? _plan;

    public string Name => name;

    public JsonEncodedText EncodedName { get; } = JsonEncodedText.Encode(name, catalog.Options.Encoder);

    public byte[] Utf8Name { get; } = System.Text.Encoding.UTF8.GetBytes(name);

    public Type Type => type;

    public MemberInfo? Source => source;

    /// <summary>Gets the field that holds the value, or null if the member runs an accessor.</summary>
    public FieldInfo? Field { get; init; }

    /// <summary>Gets whether every value is written and accepted.</summary>
    public bool IsUnconditional => _ignore == JsonIgnoreCondition.Never && contract?.ShouldSerialize is null && !RejectsNull && !OmitsInitial;

    /// <summary>Gets whether the JSON lacks the member exactly if it has the default of its type.</summary>
    public bool IsOptional => IsDefaultWhenAbsent && !RejectsNull && !IsGenerated && FieldName is null && FallbackName is null
        && (_ignore == JsonIgnoreCondition.WhenWritingDefault || (_ignore == JsonIgnoreCondition.WhenWritingNull && _default is null));

    /// <summary>Gets the getter, or null if the member is only read from JSON.</summary>
    public Func<object, object?>? Get { get; init; }

    /// <summary>Gets or sets the setter, which is null for a computed property and for one that an attribute excludes from reading.</summary>
    public Action<object, object?>? Set { get; set => field = _ignore == JsonIgnoreCondition.WhenReading ? null : value; }

    /// <summary>Gets whether <see cref="Set"/> runs application code, which may change other members.</summary>
    public bool HasCustomSetter { get; init; }

    /// <summary>Gets whether <see cref="JsonSerializer"/>, and therefore earlier releases, never assigned the member.</summary>
    public bool IsIgnoredByJsonSerializer { get; set; }

    /// <summary>Gets or sets whether the member is a field that neither a public member nor an attribute exposes.</summary>
    public bool IsHidden { get; set; }

    /// <summary>Gets whether a method could fill the member on first use. A read-only scalar changes only if its object is replaced.</summary>
    public bool MayBeCache => IsHidden && !(Field!.IsInitOnly && (type.IsValueType || type == typeof(string)));

    /// <summary>Gets or sets the name of the member's private field in JSON, which no getter affects, or null.</summary>
    public string? FieldName { get; set; }

    /// <summary>Gets the names that the field has had in other versions.</summary>
    public List<string> Aliases { get; } = [];

    /// <summary>Gets or sets whether a note with the <see cref="FieldName"/> follows the value.</summary>
    public bool NotesField { get; set; }

    public FieldNote? FieldNote => NotesField ? field ??= new(this) : null;

    /// <summary>Gets the codec of a value under the <see cref="FieldName"/>, to which the attributes of the property do not apply.</summary>
    public Codec FieldCodec => field ??= new StoredMember(catalog, name, type, Field, null) { NumberHandling = NumberHandling }.Codec;

    /// <summary>Gets or sets the JSON name of the property that holds the field's value if the data has no other.</summary>
    public string? FallbackName { get; set; }

    /// <summary>
    /// Gets or sets the name that a private field has in a version that exposes it through a property. It is read only if <see cref="Name"/> is
    /// absent; otherwise it is an unknown property.
    /// </summary>
    public string? ExposedName { get; set; }

    /// <summary>Gets or sets the value that a new instance has.</summary>
    public object? Initial { get; set; }

    /// <summary>
    /// Gets the value from which the reader takes what the JSON does not say: the comparer of a collection, or the class of an object. A settable
    /// member of a concrete class always had its declared class in earlier releases.
    /// </summary>
    public object? Template => Codec is CollectionCodec || IsIgnoredByJsonSerializer || type.IsAbstract ? Initial : null;

    /// <summary>
    /// Gets or sets whether the constructor sets the member to a live view of other members, so that it is verified but not assigned.
    /// </summary>
    public bool IsView { get; set; }

    /// <summary>Gets or sets whether <see cref="Initial"/> is known.</summary>
    public bool HasInitial { get; set; }

    /// <summary>Gets or sets whether the constructor may give the member another value in each instance.</summary>
    public bool IsGenerated { get; set; }

    /// <summary>Gets or sets whether <see cref="Initial"/> is only a sample, so that the reader cannot supply an omitted value.</summary>
    public bool HasVaryingInitial { get; set; }

    /// <summary>Gets or sets whether the member is written only if it differs from its initial value.</summary>
    public bool OmitsInitial { get; set; }

    /// <inheritdoc cref="MemberDiscovery.MayBeLock"/>
    public bool MayBeLock => type == typeof(object) && Field is not null && MemberDiscovery.MayBeLock(Field);

    /// <summary>Gets whether the result of the getter depends only on its object.</summary>
    public bool HasConstantGetter => _hasConstantGetter ??= source is PropertyInfo { GetMethod: { } getter } && ConstantCode.IsConstant(getter);

    public JsonNumberHandling? NumberHandling { get; init; }

    public bool IsRequired => contract?.IsRequired == true;

    public bool RejectsNull => catalog.Options.RespectNullableAnnotations && contract?.IsSetNullable == false;

    /// <summary>Gets whether every version that declares the member writes it, so that its absence means that the writer lacks it.</summary>
    public bool IsAlwaysWritten => IsStored && !IsIgnoredByJsonSerializer && _ignore == JsonIgnoreCondition.Never;

    /// <summary>Gets whether the type's own JSON can lack the member when it has the default of a value type.</summary>
    public bool OmitsDefault =>
        _ignore is not (JsonIgnoreCondition.Never or JsonIgnoreCondition.WhenWritingNull) || contract?.ShouldSerialize is not null;

    public bool IsStored => Get is not null && Set is not null;

    public JsonConverter? Converter => contract is null ? source?.GetCustomAttribute<JsonConverterAttribute>() is { } attribute
        ? attribute.ConverterType is { } converter ? (JsonConverter?)Activator.CreateInstance(converter) : attribute.CreateConverter(type)
        : null : contract.CustomConverter;

    public Codec Codec => field ??= Converter is { } converter ? catalog.For(type, converter) : catalog.For(type, NumberHandling);

    /// <summary>Gets the plan for the member's value in an object that is not plain, or null.</summary>
    public Plan? Plan => (_plan ??= new(PlanCatalog.PlanOfPart(Codec, Template))).Value;

    /// <summary>Gets whether a table item without this member means an empty set. Tables cannot store empty sets.</summary>
    bool IsEmptyWhenAbsent => Initial is null && Codec is CollectionCodec { IsSet: true } && TypeRules.IsSet(type)
        && Nullability?.ReadState == NullabilityState.NotNull;

    /// <summary>Gets the nullable annotations of the member, or null if a contract modifier added it.</summary>
    public NullabilityInfo? Nullability => field ??= source switch
    {
        PropertyInfo property => new NullabilityInfoContext().Create(property),
        FieldInfo info => new NullabilityInfoContext().Create(info),
        _ => null,
    };

    /// <summary>Returns whether an ignore condition omits a value. A default value is written anyway if the initializer would replace it.</summary>
    public bool Omits(object owner, object? value) => _ignore switch
    {
        JsonIgnoreCondition.WhenWritingNull => value is null && IsDefaultWhenAbsent,
        JsonIgnoreCondition.WhenWritingDefault => Equals(value, _default) && IsDefaultWhenAbsent,
        _ => IsExcluded(owner, value) || IsLock(owner, value) || (OmitsInitial && HasInitial && !HasVaryingInitial && Equals(value, Initial)),
    };

    public bool IsDefaultIn(object owner) => Equals(Get!(owner), _default);

    /// <summary>Returns whether the value of an <c>object</c> field holds no data, so that the one from the constructor is as good.</summary>
    public bool IsLock(object owner, object? value)
    {
        if (!MayBeLock || value is null or ValueType or string or Array) return false;
        var actual = value.GetType();
        var isEmpty = value == owner || TypeRules.IsInfrastructure(actual) || MemberDiscovery.DataFields(actual).Length == 0;
        return isEmpty && (!HasInitial || Initial?.GetType() == actual);
    }

    /// <summary>Returns whether the application excludes a value on purpose, with a predicate in the contract.</summary>
    public bool IsExcluded(object owner, object? value) =>
        _ignore is not (JsonIgnoreCondition.WhenWritingNull or JsonIgnoreCondition.WhenWritingDefault)
        && contract?.ShouldSerialize?.Invoke(owner, value) == false;

    /// <summary>Returns the note that restores a value that a table omits, or null if the value is stored or is restored without a note.</summary>
    public string? AbsentNoteFor(object? value)
    {
        if (value is null) return IsDefaultWhenAbsent && !IsEmptyWhenAbsent ? null : "null";
        if (Codec is not CollectionCodec { IsSet: true } || !IsEmpty(value)) return null;
        return IsEmptyWhenAbsent || (IsEmpty(Initial) && !IsRequired) ? null : "empty";
    }

    /// <summary>
    /// Returns the JSON that stands in for a member that a table item lacks, which is undefined if the member keeps its initial value. An
    /// empty set with notes is not the initial one, because the notes name another comparer or class.
    /// </summary>
    public JsonElement WhenAbsent(string? note, bool hasNotes) => note == "null" ? Null
        : note == "empty" || IsEmptyWhenAbsent || (hasNotes && Codec is CollectionCodec { IsSet: true } && IsEmpty(Initial)) ? Empty
        : default;

    bool IsDefaultWhenAbsent => Set is null || (HasInitial && !HasVaryingInitial && Equals(Initial, _default) && !IsRequired);

    static bool IsEmpty(object? set) => set is IEnumerable elements && !elements.Cast<object>().Any();
}
