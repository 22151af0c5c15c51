using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>The field values of a state's objects at one moment. Restoring them undoes a change, and keeps references into the state valid.</summary>
/// <remarks>
/// It follows references only within collections and protobuf messages, so it never reaches a service. It therefore misses the inside of a type that
/// has a custom converter, and the caller must verify what it has restored.
/// </remarks>
sealed class ObjectImage
{
    static readonly ConcurrentDictionary<Type, Layout> Layouts = new();

    static readonly Func<object, object> ShallowCopy =
        typeof(object).GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);

    /// <param name="parts">The mutable objects that the serializer stores, or the root of a protobuf state.</param>
    public ObjectImage(IEnumerable<object> parts)
    {
        var pending = new Stack<object>(parts);
        while (pending.TryPop(out var part))
        {
            if (_copies.ContainsKey(part)) continue;
            if (part is not ValueType) _copies[part] = ShallowCopy(part);
            foreach (var link in LayoutOf(part.GetType()).Links) Follow(link.GetValue(part));
            if (part is not Array items || !MayLink(part.GetType().GetElementType()!)) continue;
            foreach (var item in items) Follow(item);
        }

        void Follow(object? value)
        {
            if (value is not null && LayoutOf(value.GetType()).IsContainer) pending.Push(value);
        }
    }

    public void Restore()
    {
        foreach (var (part, copy) in _copies)
        {
            if (part is Array items) Array.Copy((Array)copy, items, items.Length);
            foreach (var field in LayoutOf(part.GetType()).Fields) field.SetValue(part, field.GetValue(copy));
        }
    }

    static Layout LayoutOf(Type type) => Layouts.GetOrAdd(type, static type =>
    {
        FieldInfo[] fields = [.. MemberDiscovery.FieldsOf(type)];
        return new Layout(IsContainer(type), fields, Array.FindAll(fields, field => IsContainer(field.DeclaringType!) && MayLink(field.FieldType)));
    });

    static bool MayLink(Type type) =>
        type.IsInterface || type == typeof(object) || (IsContainer(type) && (!type.IsValueType || LayoutOf(type).Links.Length > 0));

    static bool IsContainer(Type type) => type.IsArray || type.IsAssignableTo(typeof(IMessage)) || type.Namespace
        is "System.Collections.Generic" or "System.Collections.Concurrent" or "System.Collections.ObjectModel" or "Google.Protobuf.Collections";

    /// <param name="IsContainer">Whether the type is a collection, a part of one, or a protobuf message.</param>
    /// <param name="Fields">All instance fields.</param>
    /// <param name="Links">The fields through which a container may hold another one.</param>
    sealed record Layout(bool IsContainer, FieldInfo[] Fields, FieldInfo[] Links);
}
