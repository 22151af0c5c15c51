using System.Collections;
using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Describes the fields and the elements that the path of a recorded change can name.</summary>
sealed class WatchedType
{
    static readonly TypeCache<WatchedType> Known = new(static type => new WatchedType(type));

    WatchedType(Type type)
    {
        var shape = DataShape.Of(type);
        if (shape.Kind == DataKind.Opaque || shape.IsScalar || ObjectLayout.OfType(type).IsImmutable || !ObjectLayout.CanRefer(type)) return;

        // A step can add to a collection that its getter creates on first use.
        var filled = CachedField.Of(type).Where(cache => cache.MayHoldData).Select(cache => cache.Field);
        var fields = MemberDiscovery.DataFields(type).Union(filled).Where(field => MemberDiscovery.CanBox(field.FieldType));
        var isObject = shape.Kind == DataKind.Object || type.IsValueType;
        Fields = [.. fields.Where(field => isObject || !TypeRules.IsFramework(field.DeclaringType!) || IsWrappedCollection(field))];
        if (isObject || Array.Exists(Fields, IsWrappedCollection)) return;

        var element = Element = TypeRules.ArgumentsOf(type, typeof(IEnumerable<>))?[0] ?? typeof(object);
        var isDictionary = shape.Kind == DataKind.Set && type.IsAssignableTo(typeof(IDictionary)) && TypeRules.Is(element, typeof(KeyValuePair<,>));
        HasKeys = isDictionary && IsComparedByValue(element.GenericTypeArguments[0]);
        HasStableOrder = type.IsArray ? type.IsSZArray : shape.Kind == DataKind.Sequence || TypeRules.Is(type, typeof(HashSet<>));
    }

    public FieldInfo[] Fields { get; } = [];

    /// <summary>Gets the type of the elements, or null if it has none.</summary>
    public Type? Element { get; }

    public bool HasKeys { get; }

    /// <summary>Gets whether an index finds the same element in every process.</summary>
    public bool HasStableOrder { get; }

    Dictionary<string, FieldInfo> FieldsByName =>
        field ??= Fields.DistinctBy(CompilerNames.SourceName).ToDictionary<FieldInfo, string>(CompilerNames.SourceName);

    public static WatchedType Of(object value) => Known.Of(value.GetType());

    public FieldInfo? FieldNamed(string name) => FieldsByName.GetValueOrDefault(name);

    static bool IsComparedByValue(Type key) => key.IsValueType || DataShape.Of(key).IsScalar || CompilerNames.IsRecord(key);

    /// <summary>A replay writes to the wrapped collection, because the changes of a wrapper's event handlers are recorded too.</summary>
    static bool IsWrappedCollection(FieldInfo field) => DataShape.IsIn(field.DeclaringType!, "System.Collections.ObjectModel")
        && DataShape.IsIn(field.FieldType, "System.Collections.Generic");
}
