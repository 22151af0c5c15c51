using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Describes the fields and the elements through which a step can change the objects of one type.</summary>
sealed class WatchedType
{
    static readonly TypeCache<WatchedType> Known = new(static type => new WatchedType(type));

    static readonly TypeCache<HashSet<FieldInfo>> PrivateFields = new(static type => [.. MemberDiscovery.FieldsOf(type).Where(IsDeclaredPrivate)]);

    readonly Type? _copy;

    WatchedType(Type type)
    {
        var shape = DataShape.Of(type);
        if (shape.Kind == DataKind.Opaque || shape.IsScalar || ObjectLayout.OfType(type).IsImmutable || !ObjectLayout.CanRefer(type)) return;

        // A step can add to a collection that its getter creates on first use.
        var filled = CachedField.Of(type).Where(cache => cache.MayHoldData).Select(cache => cache.Field);
        var fields = MemberDiscovery.DataFields(type).Union(filled).Where(field => MemberDiscovery.CanBox(field.FieldType));
        var isObject = shape.Kind == DataKind.Object || type.IsValueType;
        Fields = [.. fields.Where(field => isObject || !TypeRules.IsFramework(field.DeclaringType!) || IsWrappedCollection(field))];
        CanChange = !type.IsValueType && Array.Exists(Fields, field => !field.IsInitOnly);
        if (isObject || Array.Exists(Fields, IsWrappedCollection)) return;

        var element = type == typeof(StringBuilder) ? typeof(char) : TypeRules.ArgumentsOf(type, typeof(IEnumerable<>))?[0] ?? typeof(object);
        CanChange = !DataShape.IsIn(type, "System.Collections.Immutable") && !DataShape.IsIn(type, "System.Collections.Frozen");
        if (!CanChange && !ObjectLayout.CanRefer(element)) return;
        Element = element;
        var isDictionary = shape.Kind == DataKind.Set && type.IsAssignableTo(typeof(IDictionary)) && TypeRules.Is(element, typeof(KeyValuePair<,>));
        HasKeys = isDictionary && IsComparedByValue(element.GenericTypeArguments[0]);
        HasStableOrder = type.IsArray ? type.IsSZArray : shape.Kind == DataKind.Sequence || TypeRules.Is(type, typeof(HashSet<>));
        _copy = HasKeys ? typeof(DictionaryCopy<,>).MakeGenericType(element.GenericTypeArguments) : typeof(SequenceCopy<>).MakeGenericType(element);
    }

    public FieldInfo[] Fields { get; } = [];

    /// <summary>Gets the fields that are data even in a service.</summary>
    public FieldInfo[] FieldsOfService => field ??= Array.FindAll(Fields, one => IsShown(one) || TypeRules.Is(one.FieldType, typeof(List<>)));

    public FieldInfo[] PrivateFieldsOfService => field ??= [.. Fields.Except(FieldsOfService)];

    /// <summary>Gets the type of the elements, or null if it has none that a step could change.</summary>
    public Type? Element { get; }

    public bool CanChange { get; }

    public bool HasKeys { get; }

    /// <summary>Gets whether an index finds the same element in every process.</summary>
    public bool HasStableOrder { get; }

    Dictionary<string, FieldInfo> FieldsByName =>
        field ??= Fields.DistinctBy(CompilerNames.SourceName).ToDictionary<FieldInfo, string>(CompilerNames.SourceName);

    public static WatchedType Of(object value) => Known.Of(value.GetType());

    /// <summary>Returns whether only the code of a field's own class decides what its value means.</summary>
    public static bool IsPrivate(FieldInfo field) => PrivateFields.Of(field.DeclaringType!).Contains(field);

    static bool IsDeclaredPrivate(FieldInfo field)
    {
        var isAutomatic = PropertyOf(field)?.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true;
        return !field.IsPublic && !isAutomatic && !TypeRules.IsFramework(field.DeclaringType!);
    }

    public FieldInfo? FieldNamed(string name) => FieldsByName.GetValueOrDefault(name);

    public ElementsCopy? NewCopy() => _copy is null ? null : (ElementsCopy)Activator.CreateInstance(_copy)!;

    public static bool IsShown(FieldInfo field) => field.IsPublic || PropertyOf(field) is not null;

    static PropertyInfo? PropertyOf(FieldInfo field) => Array.Find(
        field.DeclaringType!.GetProperties(), property => property.Name.Equals(MemberDiscovery.Stem(field), StringComparison.OrdinalIgnoreCase));

    static bool IsComparedByValue(Type key) => key.IsValueType || DataShape.Of(key).IsScalar || CompilerNames.IsRecord(key);

    /// <summary>A replay writes to the wrapped collection, because the changes of a wrapper's event handlers are recorded too.</summary>
    static bool IsWrappedCollection(FieldInfo field) => DataShape.IsIn(field.DeclaringType!, "System.Collections.ObjectModel")
        && DataShape.IsIn(field.FieldType, "System.Collections.Generic");
}
