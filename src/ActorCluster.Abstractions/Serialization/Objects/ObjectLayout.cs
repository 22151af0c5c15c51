using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>Describes the fields of a type, for code that walks, compares and restores objects.</summary>
sealed class ObjectLayout
{
    static readonly TypeCache<ObjectLayout> Known = new(static type => new ObjectLayout(type));

    static readonly Type[] ImmutableTypes =
    [
        typeof(string), typeof(ByteString), typeof(Uri), typeof(Version), typeof(JsonDocument), typeof(Delegate), typeof(MemberInfo),
        typeof(IAddressable), typeof(IGrain), typeof(IGrainObserver),
    ];

    readonly Type _type;

    ObjectLayout(Type type)
    {
        _type = type;
        var isFramework = TypeRules.IsFramework(type) && !LibraryContracts.Covers(type);
        var isCollection = type.IsArray || IsIn(type, "System.Collections") || IsIn(type, "Google.Protobuf.Collections");
        IsImmutable = type == typeof(object)
            || Array.Exists(ImmutableTypes, type.IsAssignableTo)
            || TypeRules.IsInfrastructure(type)
            || (isFramework && type.Name.Contains("Comparer", StringComparison.Ordinal));
        IsRecord = CompilerNames.IsRecord(type);
        IsContainer = isCollection || type.IsValueType || type.IsAssignableTo(typeof(ITuple)) || IsRecord;
        IsData = IsContainer || !isFramework || type == typeof(System.Text.StringBuilder) || IsIn(type, "System.Text.Json.Nodes");
        HasLinkedItems = type.GetElementType() is { } element && CanRefer(element);

        Fields = type.IsArray ? [] : [.. MemberDiscovery.FieldsOf(type)];
        // The object that contains a struct has a copy of it. A boxed struct can be changed only through an interface.
        // Reflection can assign a read-only field, as configuration binding does through an init accessor.
        CanChange = type.IsValueType ? !isFramework : type.IsArray || Array.Exists(Fields, field => !isFramework || !field.IsInitOnly);
        var references = Array.FindAll(Fields, field => CanRefer(field.FieldType));
        Links = isFramework || isCollection ? references : [.. references.Intersect(MemberDiscovery.DataFields(type))];
        HidesData = !IsData || Links.Length < references.Length || type.IsVariableBoundArray || type.IsDefined(typeof(InlineArrayAttribute));

        // The finalizer of a clone would release a resource that the original still uses.
        var hasFinalizer = type.GetMethod("Finalize", BindingFlags.Instance | BindingFlags.NonPublic)?.DeclaringType != typeof(object);
        CanClone = IsData && !IsImmutable && !hasFinalizer;
        var keys = TypeRules.ArgumentsOf(type, typeof(IDictionary<,>)) ?? TypeRules.ArgumentsOf(type, typeof(ISet<>));

        // A sorted dictionary keeps its entries in a set, but only their keys decide the order.
        var isTreeOfEntries = keys is [var key] && TypeRules.Is(key, typeof(KeyValuePair<,>))
            && type.BaseType is { } inherited && TypeRules.Is(inherited, typeof(SortedSet<>));
        HasObjectKeys = isFramework && keys is not null && !isTreeOfEntries && CanRefer(keys[0]);
    }

    public bool IsImmutable { get; }

    /// <summary>Gets whether the type is a record class.</summary>
    public bool IsRecord { get; }

    /// <summary>Gets whether the object's own fields or items can be assigned.</summary>
    public bool CanChange { get; }

    /// <summary>Gets whether the type is a collection, a tuple, a struct or a record, which is never a service.</summary>
    public bool IsContainer { get; }

    /// <summary>Gets whether it is safe to copy and restore the fields of a stored object of this type.</summary>
    public bool IsData { get; }

    /// <summary>Gets whether an object can change in a way that its fields and its links do not show.</summary>
    public bool HidesData { get; }

    public bool CanClone { get; }

    /// <summary>Gets whether the type is a set or a dictionary whose keys are objects or refer to some.</summary>
    public bool HasObjectKeys { get; }

    public FieldInfo[] Fields { get; }

    /// <summary>Gets the fields that can refer to other data.</summary>
    public FieldInfo[] Links { get; }

    /// <summary>Gets whether the type is an array whose items can refer to other data.</summary>
    public bool HasLinkedItems { get; }

    /// <summary>Gets whether an object cannot refer to other data.</summary>
    public bool IsLeaf => Links.Length == 0 && !HasLinkedItems;

    /// <summary>Gets a function that compares the fields or items of two objects, without following references.</summary>
    public Func<object, object, bool> HaveSameFields => field ??= ShallowEquality.Compile(_type);

    object[] StaticInstances => field ??= IsContainer && !IsRecord
        ? []
        : Array.ConvertAll(StaticInstance.FindAll(_type), instance => instance.Value);

    /// <summary>Returns whether a static field of the object's own class holds it.</summary>
    public bool IsStaticInstance(object value)
    {
        foreach (var instance in StaticInstances)
            if (instance == value) return true;
        return false;
    }

    public static ObjectLayout Of(object value) => OfType(value.GetType());

    public static ObjectLayout OfType(Type type) => Known.Of(type);

    static bool IsIn(Type type, string prefix) => type.Namespace?.StartsWith(prefix, StringComparison.Ordinal) == true;

    /// <summary>Returns whether a value of a type can refer to other data.</summary>
    public static bool CanRefer(Type type)
    {
        if (type.IsPrimitive || type.IsPointer || type.IsFunctionPointer || type == typeof(string)) return false;
        if (TypeRules.IsInfrastructure(type)) return false;
        return !type.IsValueType || MemberDiscovery.FieldsOf(type).Any(field => CanRefer(field.FieldType));
    }
}
