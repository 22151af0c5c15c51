using System.Reflection;
using System.Text.RegularExpressions;

namespace ActorCluster.Serialization;

/// <summary>A field that is filled on first use: by a getter, as in <c>_total ??= Lines.Sum()</c>, or by a <see cref="Lazy{T}"/>.</summary>
sealed class CachedField
{
    readonly Func<object, object?>? _getter;

    CachedField(Type owner, FieldInfo field, MethodInfo? getter)
    {
        (Field, _getter) = (field, getter is null ? null : Accessors.Getter(getter));
        IsStored = getter is not null && MemberDiscovery.DataFields(owner).Contains(field);
        var type = getter is null ? field.FieldType.GenericTypeArguments[0] : field.FieldType;
        var isComparable = type == typeof(Regex) || (TypeRules.WhyUnsupported(type) is null && !TypeRules.IsInfrastructure(type));
        // The factory of a Lazy<T> can be any code, so its result is always verified.
        MayHoldData = !IsStored && !MemberDiscovery.IsIgnored(field) && isComparable
            && (getter is null || !IsImmutable(type) || !field.IsPrivate || FieldUsage.IsAssignedOutside(getter, field));
    }

    public FieldInfo Field { get; }

    /// <summary>Gets whether the field is stored nevertheless.</summary>
    public bool IsStored { get; }

    /// <summary>Gets whether the field is not stored although application code can change its value, so that it must be verified.</summary>
    public bool MayHoldData { get; }

    public static CachedField[] Of(Type type)
    {
        var fields = MemberDiscovery.FieldsOf(type).ToList();
        return TypeRules.IsFramework(type) ? [] :
        [
            .. MemberDiscovery.PropertiesOf(type).Where(property => !property.CanWrite && !MemberDiscovery.IsIgnored(property))
                .Where(property => MemberDiscovery.CanBox(property.PropertyType))
                .Select(property => property.GetMethod)
                .Select(getter => new FieldUsage(getter, fields).Cache is { } cache ? new CachedField(type, cache, getter) : null)
                .OfType<CachedField>(),
            .. MemberDiscovery.DataFields(type).Where(field => TypeRules.Is(field.FieldType, typeof(Lazy<>)))
                .Select(field => new CachedField(type, field, null)),
        ];
    }

    /// <summary>Returns the cached value, or null if the field has not been filled.</summary>
    public object? Peek(object owner) => Field.GetValue(owner) is var value && _getter is not null ? value
        : value is not null && LazyMember(value, nameof(Lazy<>.IsValueCreated)) is true ? LazyMember(value, nameof(Lazy<>.Value)) : null;

    /// <summary>Fills the field as its first use does, and returns its value. Returns null if application code throws.</summary>
    public object? Fill(object owner)
    {
        try
        {
            if (_getter is null) return Field.GetValue(owner) is { } lazy ? LazyMember(lazy, nameof(Lazy<>.Value)) : null;
            _getter(owner);
            return Field.GetValue(owner);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // The value cannot be computed from this owner, which the caller treats as a difference.
        }
    }

    /// <summary>
    /// Empties a field that the serializer filled by evaluating a property. A stored field keeps a generated value, such as a new identifier,
    /// because the next evaluation would return another one.
    /// </summary>
    public void Undo(object owner)
    {
        if (_getter is null || Field.GetValue(owner) is not { } filled) return;
        Field.SetValue(owner, null);
        if (IsStored) Field.SetValue(owner, FieldComparer.FindDifference(filled, Fill(owner)) is null ? null : filled);
    }

    static object? LazyMember(object lazy, string name) => lazy.GetType().GetProperty(name)!.GetValue(lazy);

    static bool IsImmutable(Type type) => type.IsValueType || type == typeof(string) || type == typeof(Regex)
        || TypeRules.Is(type, typeof(IEnumerable<>)) || type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen"
        || (TypeRules.IsFramework(type) && type.Name.Contains("ReadOnly", StringComparison.Ordinal));
}
