using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;

namespace ActorCluster.Calls;

/// <summary>The event types that a receiver of a type accepts: that type, and those that derive from it in any assembly of the application.</summary>
sealed class AcceptedEvents
{
    static readonly ConcurrentDictionary<Type, AcceptedEvents> Known = new();

    readonly Type _declared;
    readonly TypeNames _derived;
    volatile Found _found;

    AcceptedEvents(Type declared)
    {
        (_declared, _derived) = (declared, new TypeNames(declared));
        _found = Name(DerivedTypes());
        if (_found.ByName.Count == 0) throw new NotSupportedException($"No event type of the application derives from {declared}.");
    }

    /// <summary>Gets the types by their names and aliases.</summary>
    public IReadOnlyDictionary<string, AcceptedEvent[]> ByName => _found.ByName;

    /// <exception cref="NotSupportedException">No event can have the type.</exception>
    public static AcceptedEvents Of(Type declared) => Known.GetOrAdd(declared, static declared => new AcceptedEvents(declared));

    /// <inheritdoc cref="AcceptedEvent.Choose"/>
    public (AcceptedEvent? Chosen, string? Ambiguity) Choose(TopicEvent published)
    {
        var result = Choose(_found, published);
        if (result is not (null, null)) return result;

        // The application may have loaded a plugin in the meantime.
        var types = DerivedTypes();
        return ReferenceEquals(types, _found.Types) ? result : Choose(_found = Name(types), published);
    }

    static (AcceptedEvent? Chosen, string? Ambiguity) Choose(Found found, TopicEvent published) =>
        AcceptedEvent.Choose(found.ByName.GetValueOrDefault(published.MessageType, []), published.Message);

    IReadOnlyList<Type> DerivedTypes() => _declared.IsSealed || TypeRules.IsFramework(_declared) ? Type.EmptyTypes : _derived.All();

    Found Name(IReadOnlyList<Type> derived)
    {
        // A handler of IMessage must not receive the runtime's own messages.
        var types = derived.Where(type => type.Assembly == _declared.Assembly || type.Assembly != typeof(TopicEvent).Assembly);
        var named =
            from type in _declared.IsAbstract ? types : types.Union([_declared])
            let accepted = Accept(type)
            where accepted is not null
            from name in accepted.Event.Names
            group accepted by name;
        return new Found(derived, named.ToDictionary(group => group.Key, group => group.ToArray(), StringComparer.Ordinal));
    }

    AcceptedEvent? Accept(Type type)
    {
        try
        {
            return new AcceptedEvent(EventType.Of(type), _declared);
        }
        catch (Exception e) when (type != _declared && e is NotSupportedException or InvalidOperationException or MissingMethodException
            or TargetInvocationException or TypeLoadException or IOException)
        {
            return null; // Publishing such a type throws the same exception, so no event has it.
        }
    }

    sealed record Found(IReadOnlyList<Type> Types, Dictionary<string, AcceptedEvent[]> ByName);
}
