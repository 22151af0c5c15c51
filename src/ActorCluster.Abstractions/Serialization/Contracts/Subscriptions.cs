using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>The handlers of an object's events. They are never stored, so constructors must restore those that belong to the value.</summary>
static class Subscriptions
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly ConcurrentDictionary<Type, FieldInfo[]> KnownEvents = new();

    /// <summary>Returns the fields that hold the handlers of a type's events.</summary>
    public static FieldInfo[] EventsOf(Type type) => KnownEvents.GetOrAdd(type, static key =>
        [.. MemberDiscovery.FieldsOf(key).Where(field => field.DeclaringType!.GetEvent(field.Name, Declared) is not null)]);

    public static bool HasHandlers(object value) => Array.Exists(EventsOf(value.GetType()), field => field.GetValue(value) is not null);

    /// <summary>Moves the handlers that an owner's constructor attached to a member's initial value to the value that replaced it.</summary>
    public static void Transfer(object owner, object? initial, object? stored)
    {
        if (initial is null || stored is null || ReferenceEquals(initial, stored)) return;
        foreach (var field in EventsOf(initial.GetType()).Where(field => field.DeclaringType!.IsInstanceOfType(stored)))
        {
            var existing = HandlersOf(field, stored);
            foreach (var handler in HandlersOf(field, initial).Where(handler => handler.Target != initial))
            {
                if (!Array.Exists(existing, other => other.Method == handler.Method && (handler.Target != owner || other.Target == owner)))
                    field.SetValue(stored, Delegate.Combine((Delegate?)field.GetValue(stored), handler));
            }
        }
    }

    /// <summary>Returns an event whose copy lacks a handler that belongs to an object of the graph, or null.</summary>
    public static FieldInfo? FindLost(FieldInfo[] events, object original, object copy, HashSet<object> graph)
    {
        foreach (var field in events)
        {
            var owned = 0;
            foreach (var handler in HandlersOf(field, original))
                if (BelongsTo(graph, handler.Target)) owned++;
            if (owned == 0 || MemberDiscovery.IsIgnored(field)) continue;
            if (!field.DeclaringType!.IsInstanceOfType(copy) || HandlersOf(field, copy).Length < owned) return field;
        }

        return null;
    }

    static Delegate[] HandlersOf(FieldInfo field, object value) => (field.GetValue(value) as Delegate)?.GetInvocationList() ?? [];

    /// <summary>The target of a lambda that also captures local variables is a closure, which holds the instance in a generated field.</summary>
    static bool BelongsTo(HashSet<object> graph, object? target) => target is not null
        && (graph.Contains(target) || (CompilerNames.InstanceOf(target) is { } instance && graph.Contains(instance)));
}
